// What users have configured in plugins that keep their own bookkeeping in the same index.
#ifndef DROVER_CONTROLLER_OPENSEARCH_PLUGIN_OBJECTS_H_
#define DROVER_CONTROLLER_OPENSEARCH_PLUGIN_OBJECTS_H_

#include "controller/model/observation.h"

namespace drover::opensearch {

class RestClient;

// Sets ClusterObservation::plugin_objects. Asks only the plugins whose index `seen` lists.
void AddPluginObjects(RestClient& client, rollout::ClusterObservation* seen);

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_OPENSEARCH_PLUGIN_OBJECTS_H_
