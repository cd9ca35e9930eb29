#include <algorithm>

#include "controller/rollout/checks/calls.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/gates.h"

namespace drover::rollout {
namespace {

std::string RemedyFor(const ClusterObservation& cluster) {
  const auto copy = std::find_if(cluster.shards.begin(), cluster.shards.end(),
                                 [](const ShardView& one) { return one.RecoversFromAnother(); });
  // The cluster explains only what is unassigned.
  if (cluster.health.unassigned > 0 || copy == cluster.shards.end()) {
    return "find out why with GET _cluster/allocation/explain and make the cluster green";
  }
  const NodeView* node = cluster.NodeWithId(copy->node_id);
  return "wait until they have recovered; GET _cat/recovery?active_only=true&v shows their "
         "progress. Retry a stuck recovery with " +
         CancelCopy(copy->index, copy->shard, node == nullptr ? copy->node_id : node->name);
}

Finding RunP2(const CheckInput& in) {
  const HealthView& h = in.world.cluster.health;
  if (h.status == "green") return Pass("GET _cluster/health: green");
  const std::string evidence = "GET _cluster/health: " + h.status + ", " +
                               std::to_string(h.unassigned) + " shards unassigned";
  // What no node could take is no better off afterwards, and holds no member up.
  const GateVerdict whole = HasRecovered(in.world.cluster);
  if (whole.holds && !whole.explained.empty()) {
    if (HasOneDataNode(in.world.cluster)) return Pass(evidence + ": one node holds no replicas");
    return Warn(evidence + ", and they cannot be allocated to any node: " + Join(whole.explained),
                "lower the number of replicas of those indexes, or accept that they stay "
                "unassigned after the rollout");
  }
  return Block(evidence + ", " + std::to_string(h.initializing) + " initializing",
               RemedyFor(in.world.cluster),
               h.status == "yellow" ? "" : "a shard with no active copy may have lost its data");
}

}  // namespace

Check P2() {
  return {.id = "P2",
          .title = "Cluster health",
          .asks =
              "GET _cluster/health?wait_for_events=languid; if it is yellow, "
              "_cluster/allocation/explain",
          .transient = true,
          .run = &RunP2};
}

}  // namespace drover::rollout
