// What a cluster lacks until every node can write to one repository.
#ifndef DROVER_CONTROLLER_API_SNAPSHOTS_PREPARE_REPOSITORY_H_
#define DROVER_CONTROLLER_API_SNAPSHOTS_PREPARE_REPOSITORY_H_

#include "common/base/status.h"
#include "controller/jobs/parts.h"
#include "drover/control/v1/snapshot.pb.h"

namespace drover::api {

// Looks at the cluster, its hosts and its repositories; changes nothing. Where `verify`, every node
// proves that it can write to those that are registered; else that is left as the next step.
// NOT_FOUND names the clusters that exist, UNAVAILABLE says why the cluster does not answer.
Status PrepareRepository(const jobs::Parts& parts, bool verify,
                         const control::v1::PrepareRepositoryRequest& request,
                         control::v1::PrepareRepositoryResponse* response);

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_SNAPSHOTS_PREPARE_REPOSITORY_H_
