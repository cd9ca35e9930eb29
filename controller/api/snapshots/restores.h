// Restores of snapshots and proofs that they can be restored, by the cluster's file.
#ifndef DROVER_CONTROLLER_API_SNAPSHOTS_RESTORES_H_
#define DROVER_CONTROLLER_API_SNAPSHOTS_RESTORES_H_

#include <memory>

#include "controller/api/convert/convert.h"
#include "controller/api/server/stream.h"
#include "controller/jobs/parts.h"
#include "drover/control/v1/snapshot.pb.h"

namespace drover::api {

// What the restore would do. Errors are those of rollout::PlanRestore, a refusal with the detail
// REFUSED_BY_CHECK.
grpc::Status Preview(const jobs::Parts& parts, const pb::PlanRestoreRequest& request,
                     pb::PlanRestoreResponse* response);

// The run as a source, begun once its first message is wanted; the cluster is held until it ends.
// A refusal is as above, and CLUSTER_BUSY where the cluster is held or a rollout has not ended.
// Blocks while it looks at the cluster.
StatusOr<std::unique_ptr<jobs::Source<pb::RestoreSnapshotResponse>>> BeginRun(
    Desk& desk, const jobs::Parts& parts, const Caller& caller,
    const pb::RestoreSnapshotRequest& request, Millis poll, const std::shared_ptr<Stream>& stream);
StatusOr<std::unique_ptr<jobs::Source<pb::ProveSnapshotResponse>>> BeginRun(
    Desk& desk, const jobs::Parts& parts, const Caller& caller,
    const pb::ProveSnapshotRequest& request, Millis poll, const std::shared_ptr<Stream>& stream);

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_SNAPSHOTS_RESTORES_H_
