// What the errors of a temporary node and of its host mean.
#ifndef DROVER_CONTROLLER_JOBS_TEMPORARY_NODE_FAILURES_H_
#define DROVER_CONTROLLER_JOBS_TEMPORARY_NODE_FAILURES_H_

#include <grpcpp/support/status.h>

#include <string>

#include "common/base/status.h"

namespace drover::jobs {

// The host or the node may answer the next time.
bool IsPassing(const Status& status);

// What a refusal is to a program: by the host's policy, by a check, or a host that is away.
grpc::Status RehearsalRefusal(const Status& status, const std::string& host);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_TEMPORARY_NODE_FAILURES_H_
