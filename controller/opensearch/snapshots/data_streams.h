// Data streams that rolled over while a snapshot was taken (rollout::kPlaceholderSetting).
#ifndef DROVER_CONTROLLER_OPENSEARCH_SNAPSHOTS_DATA_STREAMS_H_
#define DROVER_CONTROLLER_OPENSEARCH_SNAPSHOTS_DATA_STREAMS_H_

#include <functional>
#include <string>
#include <vector>

#include "controller/opensearch/http/rest_client.h"

namespace drover::opensearch {

// See ClusterApi for these two.
StatusOr<std::vector<std::string>> RolledOverStreams(RestClient& client,
                                                     const rollout::SnapshotView& snapshot);
StatusOr<std::vector<std::string>> RemovePlaceholders(RestClient& client);

// Calls `restore` until the cluster has every backing index that the saved stream names, and
// creates the next placeholder in between. `backing` has those of the snapshot, and is not empty.
Status RestoreWithPlaceholders(RestClient& client, const std::string& stream,
                               const std::vector<std::string>& backing,
                               const std::function<Status()>& restore);

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_OPENSEARCH_SNAPSHOTS_DATA_STREAMS_H_
