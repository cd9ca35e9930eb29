#include "controller/api/server/desk.h"

#include <utility>
#include <vector>

#include "common/rpc/channel.h"

namespace drover::api {

Desk::Desk(IdentifyFunction identify, CountFunction count)
    : identify_(std::move(identify)), count_(std::move(count)) {}

StatusOr<Caller> Desk::Admit(const grpc::CallbackServerContext& context, const std::string& rpc) {
  DROVER_ASSIGN_OR_RETURN(const Caller caller, identify_(context));
  DROVER_RETURN_IF_ERROR(Authorize(caller, rpc));
  return caller;
}

grpc::Status Desk::Refusal() {
  const std::lock_guard lock(mutex_);
  if (!refusal_.ok()) return refusal_;
  return {grpc::StatusCode::RESOURCE_EXHAUSTED,
          "the controller has too many calls to answer; try again in a moment"};
}

bool Desk::Opened(const std::shared_ptr<OpenCall>& call, const grpc::CallbackServerContext& context,
                  const std::string& rpc) {
  const std::lock_guard lock(mutex_);
  if (!refusal_.ok()) return false;
  open_[call.get()] = {call, &context, rpc};
  return true;
}

void Desk::Closed(const OpenCall* call) {
  const std::lock_guard lock(mutex_);
  open_.erase(call);
}

void Desk::Count(const std::string& rpc, const grpc::Status& status,
                 std::chrono::steady_clock::time_point begun) const {
  if (!count_) return;
  count_(rpc, status.error_code(),
         std::chrono::duration_cast<Millis>(std::chrono::steady_clock::now() - begun));
}

void Desk::AdmitAgain() {
  std::vector<std::pair<std::shared_ptr<OpenCall>, Status>> refused;
  {
    const std::lock_guard lock(mutex_);
    for (const auto& [key, open] : open_) {
      const Status status = Admit(*open.context, open.rpc).status();
      auto call = status.ok() ? nullptr : open.call.lock();
      if (call) refused.emplace_back(std::move(call), status);
    }
  }
  for (const auto& [call, why] : refused) call->Stop(rpc::ToGrpc(why));
}

void Desk::Refuse(const grpc::Status& why) {
  std::vector<std::shared_ptr<OpenCall>> calls;
  {
    const std::lock_guard lock(mutex_);
    if (!refusal_.ok()) return;
    refusal_ = why;
    for (const auto& [key, open] : open_) {
      if (auto call = open.call.lock()) calls.push_back(std::move(call));
    }
  }
  for (const auto& call : calls) call->Stop(why);
}

void Desk::Shutdown() {
  Refuse({grpc::StatusCode::UNAVAILABLE, "the controller is stopping"});
  pools_.Shutdown();
}

}  // namespace drover::api
