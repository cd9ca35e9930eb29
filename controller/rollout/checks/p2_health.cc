#include <algorithm>

#include "common/base/quoting.h"
#include "common/base/words.h"
#include "controller/rollout/checks/calls.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/gates.h"
#include "controller/rollout/planning/shard_copies.h"
#include "controller/rollout/planning/snapshots/restore.h"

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

constexpr char kRetryAllocation[] =
    "POST _cluster/reroute?retry_failed=true&filter_path=acknowledged";

std::string DescribeRed(const ClusterObservation& cluster, const std::vector<std::string>& red) {
  constexpr size_t kMostExplained = 3;
  std::vector<std::string> parts;
  for (size_t i = 0; i < std::min(red.size(), kMostExplained); ++i) {
    const auto explained = std::ranges::find_if(cluster.shards, [&](const ShardView& copy) {
      return copy.index == red[i] && copy.primary && !copy.no_home.empty();
    });
    parts.push_back("index " + red[i] + " is red: " +
                    (explained == cluster.shards.end() ? "a primary shard is not started"
                                                       : explained->no_home));
  }
  if (red.size() > kMostExplained)
    parts.push_back("also red: " + Join({red.begin() + kMostExplained, red.end()}, 20));
  return Joined(parts, "; ");
}

std::string ChoicesForRed(const CheckInput& in, const std::string& index) {
  return std::string(
             "fix the cause (GET _cluster/allocation/explain has the details) and retry with ") +
         kRetryAllocation + "; or restore the index from a snapshot (drover snapshot ls " +
         in.spec.name + " lists them); or, as a last resort, give up its documents with DELETE " +
         UrlWord(index);
}

Finding JudgeRed(const CheckInput& in, const std::vector<std::string>& red) {
  const ClusterObservation& cluster = in.world.cluster;
  const std::string evidence = DescribeRed(cluster, red);
  if (std::ranges::count(in.matches, nullptr, &Match::node) > 0) {
    return Block(evidence, "first get every node to rejoin the cluster (see P4)",
                 "a missing node may hold the only copy of a shard");
  }
  const std::string retry = ScriptToSend(in.spec, in.world, "retry", {kRetryAllocation});
  if (std::ranges::any_of(red, NeedsAdmin)) {
    return Block(
        evidence,
        std::string("restart no node; fix the cause and retry with ") + kRetryAllocation + retry,
        "a node that starts without the security index refuses every user");
  }
  const std::string choices = ChoicesForRed(in, red.front());
  const GateVerdict rest = HasRecovered(cluster, FindRedShards(cluster));
  if (!rest.holds) {
    return Block(evidence + "; " + rest.reasons.back(),
                 "wait for shards that are recovering; then " + choices + retry,
                 "the rollout would wait for those shards");
  }
  if (in.request.drain || in.request.adopt) {
    return Block(evidence, choices + retry, "a shard with no active copy may have lost its data");
  }
  if (in.request.kind == Kind::kRestart) {
    if (in.spec.snapshot.repository.empty()) return Warn(evidence, choices + retry);
    return Block(evidence, choices +
                               ". A snapshot would fail; to restart without one, add --waive P2 "
                               "--reason TEXT" +
                               retry);
  }
  const bool backs_up_volumes = in.request.strategy == Strategy::kFull;
  return Block(evidence,
               choices + ". To upgrade with red indexes and a volume backup, add " +
                   (backs_up_volumes ? "" : "--strategy full ") + "--waive P2 --reason TEXT" +
                   retry,
               backs_up_volumes ? "" : "a rolling upgrade makes no volume backup");
}

Finding RunP2(const CheckInput& in) {
  const HealthView& h = in.world.cluster.health;
  if (h.status == "green") return Pass("GET _cluster/health: green");
  if (const auto red = RedIndexes(in.world.cluster); !red.empty()) return JudgeRed(in, red);
  const std::string evidence = "GET _cluster/health: " + h.status + ", " +
                               std::to_string(h.unassigned) + " shards unassigned";
  // What no node could take is no better off afterwards, and holds no member up.
  const GateVerdict whole = HasRecovered(in.world.cluster);
  if (whole.holds && !whole.explained.empty()) {
    if (HasOneDataNode(in.world.cluster)) return Pass(evidence + ": one node holds no replicas");
    const std::vector<NodeView>& nodes = in.world.cluster.nodes;
    const bool is_mixed = std::ranges::adjacent_find(nodes, std::ranges::not_equal_to(),
                                                     &NodeView::version) != nodes.end();
    return Warn(evidence + ", and they cannot be allocated to any node: " + Join(whole.explained),
                is_mixed
                    ? "finish the upgrade: a replica cannot be on an older version than its primary"
                    : "lower the number of replicas of those indexes, or accept that they stay "
                      "unassigned after the rollout");
  }
  const std::vector<ShardView>& shards = in.world.cluster.shards;
  if (const auto failed = std::ranges::find(shards, true, &ShardView::retries_exhausted);
      failed != shards.end()) {
    return Block(evidence + "; a replica of " + failed->index + " has used up its retries" +
                     (failed->explanation.empty() ? "" : ": " + failed->explanation),
                 std::string("fix the cause, and retry with ") + kRetryAllocation +
                     ScriptToSend(in.spec, in.world, "retry", {kRetryAllocation}));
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
              "GET _cluster/health?wait_for_events=languid; if it is not green, "
              "_cluster/allocation/explain",
          .transient = true,
          .repeat = Repeat::kByStopGate,
          .run = &RunP2};
}

}  // namespace drover::rollout
