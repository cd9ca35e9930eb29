#include "controller/api/server/unary.h"

#include <chrono>
#include <mutex>
#include <utility>

namespace drover::api {
namespace {

// The call may end (cancel, shutdown) while its worker is still at it; the worker therefore has
// its own copies of the messages, and what it finds out too late is dropped.
class UnaryCall final : public OpenCall {
 public:
  UnaryCall(Desk& desk, std::string rpc, grpc::ByteBuffer* response)
      : desk_(desk), rpc_(std::move(rpc)), response_(response) {}

  // The reactor to hand to gRPC. It deletes itself; it keeps `call` alive.
  static grpc::ServerUnaryReactor* React(const std::shared_ptr<UnaryCall>& call) {
    call->reactor_ = new Reactor(call);
    return call->reactor_;
  }

  bool ended() const {
    const std::lock_guard lock(mutex_);
    return ended_;
  }

  void End(const grpc::Status& status, grpc::ByteBuffer* answer = nullptr) {
    {
      const std::lock_guard lock(mutex_);
      if (ended_) return;
      ended_ = true;
      if (answer != nullptr && status.ok()) response_->Swap(answer);
    }
    desk_.Count(rpc_, status, begun_);
    reactor_->Finish(status);
  }

  void Stop(const grpc::Status& status) override { End(status); }

 private:
  class Reactor final : public grpc::ServerUnaryReactor {
   public:
    explicit Reactor(std::shared_ptr<UnaryCall> call) : call_(std::move(call)) {}
    void OnCancel() override { call_->End(grpc::Status::CANCELLED); }
    void OnDone() override {
      call_->desk_.Closed(call_.get());
      delete this;
    }

   private:
    const std::shared_ptr<UnaryCall> call_;
  };

  Desk& desk_;
  const std::string rpc_;
  const std::chrono::steady_clock::time_point begun_ = std::chrono::steady_clock::now();
  grpc::ByteBuffer* const response_;  // gRPC's; valid until the call ended
  Reactor* reactor_ = nullptr;        // valid until the call ended
  mutable std::mutex mutex_;
  bool ended_ = false;
};

}  // namespace

grpc::ServerUnaryReactor* AnswerUnary(Desk& desk, const grpc::CallbackServerContext& context,
                                      const std::string& rpc,
                                      const std::shared_ptr<const Handler>& handler,
                                      const grpc::ByteBuffer& request, grpc::ByteBuffer* response) {
  const auto call = std::make_shared<UnaryCall>(desk, rpc, response);
  grpc::ServerUnaryReactor* const reactor = UnaryCall::React(call);
  const StatusOr<AdmittedCall> admitted = AdmitCall(desk, context, rpc, *handler, request);
  if (!admitted.ok()) {
    call->End(rpc::ToGrpc(admitted.status()));
    return reactor;
  }
  const auto run = [call, asked = *admitted, handler] {
    if (call->ended()) return;
    const std::unique_ptr<Handler::Proto> answer(handler->response->New());
    grpc::ByteBuffer bytes;
    const grpc::Status status = handler->answer(asked.caller, *asked.request, answer.get());
    call->End(status.ok() ? ToBytes(*answer, &bytes) : status, &bytes);
  };
  const bool taken = desk.Opened(call, context, rpc) &&
                     desk.pools().Post(rpc, run, RequestedCluster(*admitted->request));
  if (!taken) call->End(desk.Refusal());
  return reactor;
}

}  // namespace drover::api
