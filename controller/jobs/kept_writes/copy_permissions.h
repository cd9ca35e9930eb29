// Asks the Security plugin whether Drover's user may copy writes into a cluster.
#ifndef DROVER_CONTROLLER_JOBS_KEPT_WRITES_COPY_PERMISSIONS_H_
#define DROVER_CONTROLLER_JOBS_KEPT_WRITES_COPY_PERMISSIONS_H_

#include "controller/opensearch/http/rest_client.h"

namespace drover::jobs {

// Changes nothing. PERMISSION_DENIED names every permission that is missing.
Status CheckCopyPermissions(opensearch::RestClient& live,
                            const rollout::ClusterObservation& cluster);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_KEPT_WRITES_COPY_PERMISSIONS_H_
