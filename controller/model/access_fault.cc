#include "controller/model/access_fault.h"

#include <utility>

#include "common/base/status_payload.h"

namespace drover::rollout {
namespace {

constexpr const char* kFaultPayload = "drover/access-fault";
constexpr const char* kCausePayload = "drover/cause";

}  // namespace

bool IsOwnFault(AccessFault fault) {
  return fault == AccessFault::kCertificate || fault == AccessFault::kPermission || IsCutOff(fault);
}

bool IsCutOff(AccessFault fault) {
  return fault == AccessFault::kClientCertificate || fault == AccessFault::kLogin ||
         fault == AccessFault::kLocalFile;
}

Status WithFault(Status status, AccessFault fault) {
  return WithPayload(std::move(status), kFaultPayload, std::string(1, static_cast<char>(fault)));
}

AccessFault FaultOf(const Status& status) {
  if (status.code() == StatusCode::kUnauthenticated) return AccessFault::kLogin;
  if (const auto payload = PayloadOf(status, kFaultPayload)) {
    return static_cast<AccessFault>((*payload)[0]);
  }
  return status.code() == StatusCode::kPermissionDenied ? AccessFault::kPermission
                                                        : AccessFault::kOther;
}

Status WithCause(Status status, const std::string& cause) {
  return WithPayload(std::move(status), kCausePayload, cause);
}

std::string CauseOf(const Status& status) {
  return PayloadOf(status, kCausePayload).value_or(Message(status));
}

}  // namespace drover::rollout
