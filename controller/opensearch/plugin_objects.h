// Reads the objects of plugins, through their APIs and from their documents.
#ifndef DROVER_CONTROLLER_OPENSEARCH_PLUGIN_OBJECTS_H_
#define DROVER_CONTROLLER_OPENSEARCH_PLUGIN_OBJECTS_H_

#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <string>

#include "common/base/status.h"
#include "controller/model/observation.h"
#include "controller/model/plugin_objects.h"
#include "controller/rollout/planning/inventory.h"

namespace drover::opensearch {

class RestClient;

// ID → a number that changes when a user edits it.
using ObjectRevisions = std::map<std::string, uint64_t>;

// OpenSearch lists no more at once.
inline constexpr size_t kMostListedObjects = 10'000;

const rollout::ObjectKind& KindOf(const std::string& index, const nlohmann::json& source);
// What that document holds.
ObjectRevisions ObjectsIn(const rollout::ObjectKind& kind, const std::string& id,
                          const nlohmann::json& source);
// Whether the document configures a feature of the Security plugin that is off.
bool IsDisabledFeature(const rollout::ObjectKind& kind, const nlohmann::json& source);

// A plugin's API also works where the Security plugin hides its index. An error quotes no object.
StatusOr<ObjectRevisions> ListObjects(RestClient& client, const rollout::ObjectKind& kind);

// All recorded kinds. Asks only the plugins that have an index.
rollout::PluginObjects ReadPluginObjects(RestClient& client, const rollout::WriteMarks& marks);
// Likewise for ClusterObservation::plugin_objects.
void AddPluginObjects(RestClient& client, rollout::ClusterObservation* seen);

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_OPENSEARCH_PLUGIN_OBJECTS_H_
