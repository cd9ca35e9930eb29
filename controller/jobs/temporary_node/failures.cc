#include "controller/jobs/temporary_node/failures.h"

#include "controller/jobs/messages.h"

namespace drover::jobs {

bool IsPassing(const Status& status) {
  return status.code() == StatusCode::kUnavailable ||
         status.code() == StatusCode::kDeadlineExceeded;
}

grpc::Status RehearsalRefusal(const Status& status, const std::string& host) {
  driver::Refusal refusal;
  if (status.code() == StatusCode::kPermissionDenied) {
    refusal.reason = driver::RefusalReason::kPolicy;
  } else if (IsPassing(status)) {
    refusal.reason = driver::RefusalReason::kHostsUnreachable;
    if (!host.empty()) refusal.hosts = {host};
  } else if (status.code() == StatusCode::kFailedPrecondition) {
    refusal.reason = driver::RefusalReason::kCheck;
  }
  return ToGrpc(status, refusal);
}

}  // namespace drover::jobs
