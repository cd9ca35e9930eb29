// The verdict on a cluster, from those on its nodes. See docs/reference/health.md.
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_HEALTH_CLUSTER_HEALTH_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_HEALTH_CLUSTER_HEALTH_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>
#include "controller/rollout/planning/health/node_health.h"

namespace drover::rollout {

enum class ClusterState : uint8_t { kUnknown, kStarting, kServing, kImpaired, kDown };

struct ClusterHealth {
  ClusterState state = ClusterState::kUnknown;
  std::vector<health::NodeHealth> nodes;  // in the order of the cluster file
  int nodes_up = 0;
  // No value unless the cluster state was observed.
  std::optional<int> single_copy_shards, spare_voters;
  std::string text;  // follows the cluster's name: "is up on 2 of 3 nodes; 3 shards have one copy"
};

ClusterHealth JudgeCluster(const ClusterSpec& spec, const World& world,
                           bool writes_blocked = false);

// The container from which a node's verdict comes; no value if there is none, or it is unknown.
const std::optional<ContainerView>& JudgedContainer(const Match& match, const World& world);

std::string Name(ClusterState state);  // "serving"

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_HEALTH_CLUSTER_HEALTH_H_
