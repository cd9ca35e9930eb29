// Finds out what Drover's user may do, without doing it.
#ifndef DROVER_CONTROLLER_OPENSEARCH_PERMISSIONS_H_
#define DROVER_CONTROLLER_OPENSEARCH_PERMISSIONS_H_

#include <vector>
#include "controller/model/observation.h"
#include "controller/opensearch/http/rest_client.h"

namespace drover::opensearch {

// The security plugin authorizes a request before OpenSearch looks at its objects. So each
// permission is tried with a request that cannot take effect, and only a 403 is a denial. Empty if
// the cluster file has no credentials.
std::vector<rollout::PermissionView> ProbePermissions(RestClient& client,
                                                      const rollout::ClusterObservation& seen);

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_OPENSEARCH_PERMISSIONS_H_
