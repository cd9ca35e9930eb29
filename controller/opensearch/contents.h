// Reads what an inventory needs from a cluster.
#ifndef DROVER_CONTROLLER_OPENSEARCH_CONTENTS_H_
#define DROVER_CONTROLLER_OPENSEARCH_CONTENTS_H_

#include <nlohmann/json_fwd.hpp>
#include "controller/opensearch/http/rest_client.h"
#include "controller/rollout/planning/inventory.h"

namespace drover::opensearch {

// Every object in the "metadata" of the cluster state, also of kinds that Drover does not know.
rollout::InventorySection ParseMetadata(const nlohmann::json& metadata);

// See ClusterApi::ReadContents.
rollout::ClusterContents ReadContents(RestClient& client, bool count);

// Alias → its write index, or an empty text. `holders` is an answer of GET /_alias.
std::map<std::string, std::string> WriteIndexesOfAliases(const nlohmann::json& holders);

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_OPENSEARCH_CONTENTS_H_
