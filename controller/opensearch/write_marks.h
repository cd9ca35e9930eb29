// Reads how far each shard's history reaches.
#ifndef DROVER_CONTROLLER_OPENSEARCH_WRITE_MARKS_H_
#define DROVER_CONTROLLER_OPENSEARCH_WRITE_MARKS_H_

#include <cstdint>
#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <utility>

#include "controller/opensearch/http/rest_client.h"
#include "controller/rollout/planning/inventory.h"

namespace drover::opensearch {

// Every copy of a shard has reached the global one. On a node without its cluster, only the local
// one advances.
enum class Checkpoint : uint8_t { kGlobal, kLocal };

using ShardOfIndex = std::pair<std::string, size_t>;

// `started` gets the shards that have a primary. The others count no operations.
StatusOr<rollout::WriteMarks> ReadWriteMarks(RestClient& client, Checkpoint checkpoint,
                                             std::set<ShardOfIndex>* started = nullptr);

// ShardMark::history of one primary.
StatusOr<std::string> ReadHistory(RestClient& client, const ShardOfIndex& shard);

// In an answer of _stats?level=shards; null if that lacks it.
const nlohmann::json& PrimaryOf(const nlohmann::json& stats, const ShardOfIndex& shard);

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_OPENSEARCH_WRITE_MARKS_H_
