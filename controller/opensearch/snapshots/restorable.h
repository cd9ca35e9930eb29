// A repository stores the metadata of an index once for each UUID and set of version numbers. An
// index that a volume backup has restored would use numbers again under which the newer version has
// stored its own; so it is with sequence numbers, by which it finds the files of a shard. Snapshots
// then succeed, and the older version cannot restore them.
#ifndef DROVER_CONTROLLER_OPENSEARCH_SNAPSHOTS_RESTORABLE_H_
#define DROVER_CONTROLLER_OPENSEARCH_SNAPSHOTS_RESTORABLE_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "controller/opensearch/http/rest_client.h"

namespace drover::opensearch {

inline constexpr char kMayNotBeRestorable[] =
    "later snapshots may not be restorable in a repository that the newer version has written to, "
    "so use a new one";

// Gives each of these indexes that exists a settings version above the `used` one, and the settings
// that it had. Its shards get a state that no snapshot has. Returns those for which the cluster has
// refused that. Read-only ones, whose shards take no change, are among them or else in `read_only`.
StatusOr<std::vector<std::string>> KeepSnapshotsRestorable(
    RestClient& client, const std::map<std::string, uint64_t>& used,
    std::vector<std::string>* read_only = nullptr);

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_OPENSEARCH_SNAPSHOTS_RESTORABLE_H_
