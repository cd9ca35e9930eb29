#include "controller/rollout/rolling/skipping.h"

#include <algorithm>

#include "controller/rollout/control.h"
#include "controller/rollout/node/goals.h"
#include "controller/rollout/planning/shard_copies.h"
#include "controller/rollout/rolling/rolling_steps.h"

namespace drover::rollout {
namespace {

// Without the shards that the present nodes recover by themselves, which only delay the gate. It
// does not wait for the copies of a node that was removed from the cluster file.
ClusterObservation WithLastingShardProblems(const ClusterObservation& cluster, bool is_removed) {
  ClusterObservation lasting = cluster;
  lasting.shards.clear();
  const auto data_nodes = std::ranges::count_if(cluster.nodes, &NodeView::HoldsData);
  for (const ShardCopies& shard : CopiesIn(cluster)) {
    if (!shard.IsLost() && data_nodes >= (is_removed ? 2 : std::ssize(shard.data))) continue;
    for (const ShardView* copy : shard.data) lasting.shards.push_back(*copy);
  }
  return lasting;
}

// Empty if each remaining node but `left_out` would pass the gate.
std::string ObstacleWithout(const Engine& e, int left_out, const World& world, bool is_removed) {
  const ClusterObservation cluster = WithLastingShardProblems(world.cluster, is_removed);
  for (int i = 0; i < e.members(); ++i) {
    const NodeView* node = NodeOf(e, i, cluster.nodes);
    if (i == left_out || node == nullptr || e.member(i).skipped || IsDone(e, i, world)) continue;
    const GateVerdict gate = MayStopNow(e, {i}, cluster);
    if (gate.holds) continue;
    const bool has_two = std::ranges::count_if(cluster.nodes, &NodeView::ManagerEligible) == 2;
    // Once the third one is removed, the vote moves between the other two.
    const bool will_move = has_two && is_removed && !e.member(left_out).skipped;
    if (!gate.loses_quorum || will_move || !VoteToMove(e, cluster, {node->id}).empty()) {
      if (gate.loses_quorum && gate.reasons.size() == 1) continue;
      return e.planned(i).name + " cannot stop: " + gate.reasons.front();
    }
    return e.planned(i).name + " can stop only with " + (has_two ? "a third" : "another") +
           " cluster manager; add one that runs " + e.plan().Target() +
           ", and list it in the cluster file";
  }
  return "";
}

bool QuorumNeeds(const Rollout& rollout, const PlannedMember& node) {
  const Plan& plan = *rollout.plan;
  const auto all = std::ranges::count_if(plan.members, IsManager) +
                   std::ranges::count_if(plan.others, IsManager);
  auto left = all - 1;
  for (size_t i = 0; i < std::min(rollout.members.size(), plan.members.size()); ++i) {
    if (rollout.members[i].skipped && IsManager(plan.members[i])) --left;
  }
  return IsManager(node) && 2 * left <= all;
}

}  // namespace

// A full-cluster restart has no further gate, and only needs to form a cluster. After a return, the
// skipped node would serve the old version beside the new one, and without a current backup.
bool CanGoOnWithout(const Rollout& rollout, const PlannedMember& node) {
  const Plan& plan = *rollout.plan;
  if (plan.OfService() || std::ranges::count(plan.companions, node) > 0) return true;
  if (plan.StopsAll()) return !HasReturned(rollout) && !QuorumNeeds(rollout, node);
  const auto& obstacles = rollout.prospects.skip_obstacles;
  return obstacles.contains(node.name) && obstacles.at(node.name).empty();
}

void NoteSkipObstacles(Engine& e, const World& world, std::vector<std::string>* outcome) {
  if (!IsPausing(e.r()) || e.plan().StopsAll() || e.plan().OfService()) return;
  for (int i = 0; i < e.members(); ++i) {
    const PlannedMember& node = e.planned(i);
    if (e.member(i).failure) {
      e.r().prospects.skip_obstacles[node.name] =
          ObstacleWithout(e, i, world, /*is_removed=*/false);
    }
    const bool is_left_out = e.member(i).skipped || e.r().WasRemoved(node);
    if (e.plan().request.drain || NodeOf(e, i, world.cluster.nodes) != nullptr ||
        (!is_left_out && !e.Lost(node.host)))
      continue;
    const std::string obstacle = ObstacleWithout(e, i, world, /*is_removed=*/true);
    if (!obstacle.empty()) outcome->push_back("without " + node.name + ", " + obstacle);
  }
}

}  // namespace drover::rollout
