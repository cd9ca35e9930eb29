// Aliases that rolled over while a snapshot was taken. The snapshot lacks the new index, and has
// the previous one as it was after the rollover, so the restored alias has no write index.
#ifndef DROVER_CONTROLLER_OPENSEARCH_SNAPSHOTS_WRITE_ALIASES_H_
#define DROVER_CONTROLLER_OPENSEARCH_SNAPSHOTS_WRITE_ALIASES_H_

#include <string>
#include <vector>

#include "controller/opensearch/http/rest_client.h"

namespace drover::opensearch {

// See ClusterApi::RestoreWriteAliases.
StatusOr<std::vector<std::string>> RestoreWriteAliases(RestClient& client, Time snapshot_start);

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_OPENSEARCH_SNAPSHOTS_WRITE_ALIASES_H_
