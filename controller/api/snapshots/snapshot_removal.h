// Deleting snapshots, and which of them a retention lets go.
#ifndef DROVER_CONTROLLER_API_SNAPSHOTS_SNAPSHOT_REMOVAL_H_
#define DROVER_CONTROLLER_API_SNAPSHOTS_SNAPSHOT_REMOVAL_H_

#include <grpcpp/grpcpp.h>

#include "controller/api/convert/convert.h"
#include "controller/api/server/authorize.h"
#include "controller/jobs/parts.h"

namespace drover::api {

// Without those that a rollout which has not ended needs, and without the last way back: the one of
// the newest upgrade that changed images and was not rolled back.
Status ListExpiredSnapshots(const jobs::Parts& parts,
                            const pb::ListExpiredSnapshotsRequest& request,
                            pb::ListExpiredSnapshotsResponse* response);

// CLUSTER_BUSY where a rollout that has not ended needs one of them, and INVALID_ARGUMENT or
// NOT_FOUND where one is no snapshot: nothing is deleted then. Otherwise each is tried; where one
// stays, the error says which are gone and which are not.
grpc::Status DeleteSnapshots(const jobs::Parts& parts, const Caller& caller,
                             const pb::DeleteSnapshotsRequest& request,
                             pb::DeleteSnapshotsResponse* response);

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_SNAPSHOTS_SNAPSHOT_REMOVAL_H_
