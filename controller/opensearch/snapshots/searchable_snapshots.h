// Searchable snapshots: indexes whose data stays in the repository that they came from. A snapshot
// of such an index holds no data of its own (OpenSearch#7247).
#ifndef DROVER_CONTROLLER_OPENSEARCH_SNAPSHOTS_SEARCHABLE_SNAPSHOTS_H_
#define DROVER_CONTROLLER_OPENSEARCH_SNAPSHOTS_SEARCHABLE_SNAPSHOTS_H_

#include <vector>

#include "controller/model/observation.h"
#include "controller/opensearch/http/rest_client.h"

namespace drover::opensearch {

// The repositories that those of the cluster need; exists=false where one is not registered. Asks
// only where `seen` has such an index; an error where the cluster does not say.
StatusOr<std::vector<rollout::RepositoryView>> RepositoriesInUse(
    RestClient& client, const rollout::ClusterObservation& seen);

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_OPENSEARCH_SNAPSHOTS_SEARCHABLE_SNAPSHOTS_H_
