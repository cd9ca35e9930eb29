// The request that waits for a condition of the cluster's health.
#ifndef DROVER_CONTROLLER_OPENSEARCH_HEALTH_PATH_H_
#define DROVER_CONTROLLER_OPENSEARCH_HEALTH_PATH_H_

#include <string>

#include "controller/opensearch/cluster_api.h"
#include "controller/opensearch/http/rest_client.h"

namespace drover::opensearch {

inline std::string HealthPath(const rollout::HealthCondition& condition, Millis timeout) {
  std::string path =
      "/_cluster/health?wait_for_events=languid&timeout=" + std::to_string(timeout.count()) + "ms";
  if (condition.nodes) path += "&wait_for_nodes=" + std::to_string(*condition.nodes);
  if (!condition.status.empty()) path += "&wait_for_status=" + Escape(condition.status);
  if (condition.no_initializing_shards) path += "&wait_for_no_initializing_shards=true";
  if (condition.no_relocating_shards) path += "&wait_for_no_relocating_shards=true";
  return path;
}

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_OPENSEARCH_HEALTH_PATH_H_
