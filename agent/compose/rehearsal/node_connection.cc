#include "agent/compose/rehearsal/node_connection.h"

#include <re2/re2.h>

#include <algorithm>

#include "common/rpc/proto_time.h"

namespace drover::agent {
namespace {

constexpr uint64_t kAnswerPart = uint64_t{1} << 20;
constexpr uint64_t kMaxAnswer = 128 * kAnswerPart;
constexpr Millis kLongestCall{60'000};

Status CheckCall(const v1::CallRehearsal& call) {
  static const RE2 methods("GET|HEAD|POST|PUT|DELETE");
  const auto is_odd = [](char c) { return static_cast<unsigned char>(c) <= 0x20 || c == 0x7f; };
  const std::string& path = call.path();
  const bool good = RE2::FullMatch(call.method(), methods) && path.starts_with('/') &&
                    std::none_of(path.begin(), path.end(), is_odd);
  return good ? OkStatus() : InvalidArgument("The request to the temporary node is invalid");
}

}  // namespace

StatusOr<v1::RehearsalAnswer> NodeConnection::PartAt(uint64_t offset) {
  if (offset > last_.body.size()) return InvalidArgument("The last answer has no such part");
  v1::RehearsalAnswer answer;
  answer.set_status(static_cast<uint32_t>(last_.status_code));
  answer.set_body(last_.body.substr(offset, kAnswerPart));
  answer.set_more(offset + kAnswerPart < last_.body.size());
  return answer;
}

StatusOr<v1::RehearsalAnswer> NodeConnection::Send(Engine* engine, const std::string& container,
                                                   uint16_t port, const v1::CallRehearsal& call,
                                                   const StopRequest& stop) {
  const std::lock_guard lock(mutex_);
  if (call.offset() > 0) return PartAt(call.offset());
  DROVER_RETURN_IF_ERROR(CheckCall(call));
  const Millis timeout = std::clamp(ToMillis(call.timeout()), Millis(100), kLongestCall);
  const CallLimits limits{std::chrono::steady_clock::now() + timeout, &stop.canceled};
  if (stream_ == nullptr) {
    auto opened = ConnectWithin(engine, container, port, limits);
    if (!opened.ok()) return Unavailable(Message(opened.status()));
    stream_ = *std::move(opened);
  }
  StatusOr<HttpAnswer> answer =
      CallOver(*stream_, {"127.0.0.1", port, call.method(), call.path(), call.body()}, limits,
               std::clamp<uint64_t>(call.max_bytes(), kAnswerPart, kMaxAnswer));
  if (!answer.ok()) stream_.reset();
  DROVER_ASSIGN_OR_RETURN(last_, std::move(answer));
  return PartAt(0);
}

}  // namespace drover::agent
