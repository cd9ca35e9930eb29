// The routing of shards, for the volume backups of running nodes.
#ifndef DROVER_CONTROLLER_OPENSEARCH_ROUTING_H_
#define DROVER_CONTROLLER_OPENSEARCH_ROUTING_H_

#include <vector>

#include "controller/opensearch/write_marks.h"

namespace drover::opensearch {

// The operations are read first, so an unchanged checksum shows that they are those of the primary.
StatusOr<rollout::Routing> ReadRouting(RestClient& client);

// After a restore: allocates each primary empty that no node has, if its index has no marks.
// UNAVAILABLE while the cluster still looks for one.
Status StartUnmarkedIndexes(RestClient& client, const rollout::WriteMarks& marks,
                            std::vector<rollout::NodeView> nodes);

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_OPENSEARCH_ROUTING_H_
