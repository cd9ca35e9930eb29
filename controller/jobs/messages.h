// The parts of control messages that both jobs and services write.
#ifndef DROVER_CONTROLLER_JOBS_MESSAGES_H_
#define DROVER_CONTROLLER_JOBS_MESSAGES_H_

#include <grpcpp/grpcpp.h>

#include <cstddef>

#include "common/base/status.h"
#include "common/base/time.h"
#include "controller/driver/coordinator.h"
#include "controller/model/cluster_spec.h"
#include "drover/control/v1/common.pb.h"

namespace drover::jobs {

namespace pb = drover::control::v1;

// A stream's message takes no more items from this size on. The last item may be large, and
// rpc::kMaxMessageBytes is the limit.
inline constexpr size_t kMessageIsFull = size_t{256} * 1024;

void ToProto(Time time, google::protobuf::Timestamp* out);
void ToProto(const rollout::CheckResult& check, pb::CheckResult* out);
// Call it once the other fields of `node` are set.
void AddDisplayName(const rollout::ClusterSpec& spec, pb::MemberRef* node);

// Adds an ErrorDetail if the refusal has a reason.
grpc::Status ToGrpc(const Status& status, const driver::Refusal& refusal);
// Adds the reason CLUSTER_BUSY to FAILED_PRECONDITION.
grpc::Status ClusterBusy(const Status& status);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_MESSAGES_H_
