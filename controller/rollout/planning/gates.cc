#include "controller/rollout/planning/gates.h"

#include <algorithm>
#include <map>
#include <utility>

#include "controller/rollout/planning/shard_copies.h"

namespace drover::rollout {
namespace {

const IndexView* FindIndex(const ClusterObservation& cluster, const std::string& index) {
  const auto it = std::find_if(cluster.indices.begin(), cluster.indices.end(),
                               [&](const IndexView& view) { return view.name == index; });
  return it == cluster.indices.end() ? nullptr : &*it;
}

bool HasUnassigned(const std::vector<const ShardView*>& copies) {
  return std::any_of(copies.begin(), copies.end(),
                     [](const ShardView* copy) { return copy->state == ShardState::kUnassigned; });
}

// R1 of a shard of which several copies may stop at once; empty where it holds.
std::string SeveralReason(const ShardCopies& shard, const std::set<std::string>& stopping,
                          int wanted) {
  const int left = shard.StartedWithout(stopping);
  const int stops = shard.StartedWithout({}) - left;
  if (stops > 1 && stops > MayBeAway(shard, wanted)) {
    return shard.Name() + " would keep only " + std::to_string(left) + " of the " +
           std::to_string(wanted) + " required started copies";
  }
  return "";
}

std::string SearchReason(const ShardCopies& shard, const std::set<std::string>& stopping) {
  const auto stops =
      std::count_if(shard.search.begin(), shard.search.end(), [&](const ShardView* copy) {
        return copy->state == ShardState::kStarted && stopping.contains(copy->node_id);
      });
  return stops > SearchMayBeAway(shard) ? shard.Name() + " would keep no search replica" : "";
}

// R1 and R2 of one shard; empty where both hold.
std::string ShardReason(const Places& places, const ShardCopies& shard,
                        const std::set<std::string>& stopping, int min_copies) {
  if (IsStillRed(places, shard)) return "";
  // Its data may be on any node, also on one that is about to stop.
  if (shard.IsLost()) return shard.Name() + " has no started copy at all: the cluster is red";
  const bool inside = std::any_of(shard.data.begin(), shard.data.end(), [&](const ShardView* copy) {
    return stopping.contains(copy->node_id);
  });
  const IndexView* const index = inside ? FindIndex(places.cluster, shard.index) : nullptr;
  if (!inside || (index != nullptr && index->replicas == 0)) return "";
  const NoHome no_home = WhyNoHome(places, shard);
  const bool alone = no_home.for_good && shard.StartedWithout({}) == 1;
  if (shard.StartedWithout(stopping) == 0 && !alone) {
    return shard.Name() + " has no started copy elsewhere";
  }
  if (!OwesNothing(shard, no_home)) return shard.Name() + " has a copy that is not recovered yet";
  return SeveralReason(shard, stopping, CopiesToKeep(index, min_copies));
}

void CheckQuorum(const ClusterObservation& cluster, const std::set<std::string>& stopping,
                 const std::vector<NodeView>& missing, bool downtime, GateVerdict* verdict) {
  const bool others = std::any_of(missing.begin(), missing.end(),
                                  [](const NodeView& node) { return node.ManagerEligible(); });
  const NodeView* sole = others ? nullptr : cluster.SoleManager();
  if (downtime && sole != nullptr && stopping.contains(sole->id)) return;
  const std::vector<std::string>& voters = cluster.last_committed_config;
  size_t left = 0;
  for (const std::string& id : voters) {
    if (cluster.NodeWithId(id) != nullptr && !stopping.contains(id)) ++left;
  }
  if (left < voters.size() / 2 + 1) {
    verdict->loses_quorum = true;
    std::string reason = "only " + std::to_string(left) + " of " + std::to_string(voters.size()) +
                         " voters would be left: no quorum";
    const auto away = std::ranges::find_if(missing, &NodeView::ManagerEligible);
    if (away != missing.end()) reason += " while " + away->name + " is not in the cluster";
    verdict->reasons.push_back(reason);
  }
  int eligible = 0;
  for (const std::string& id : stopping) {
    const NodeView* node = cluster.NodeWithId(id);
    if (node != nullptr && node->ManagerEligible()) ++eligible;
  }
  if (eligible > MostVotersAway(cluster, missing)) {
    verdict->reasons.push_back(std::to_string(eligible) +
                               " cluster-manager nodes would be down at once");
  }
}

void CheckRoles(const ClusterObservation& cluster, const std::set<std::string>& stopping,
                const std::vector<NodeView>& missing, GateVerdict* verdict) {
  struct Count {
    int all = 0, left = 0, stopping = 0;
    double load = 0;
  };
  std::map<std::string, Count> of_role;
  for (const NodeView& node : missing) {
    for (const std::string& role : node.roles) ++of_role[role].all;
  }
  for (const NodeView& node : cluster.nodes) {
    for (const std::string& role : node.roles) {
      Count& count = of_role[role];
      ++count.all;
      count.load += node.cpu_percent.value_or(0);
      ++(stopping.contains(node.id) ? count.stopping : count.left);
    }
  }
  for (const auto& [role, count] : of_role) {
    if (count.all < 2) continue;
    if (count.left == 0) {
      verdict->reasons.push_back("no node with the role " + role + " would be left");
    } else if (stopping.size() > 1 && count.left * 2 < count.all) {
      verdict->reasons.push_back("less than half of the nodes with the role " + role +
                                 " would be left");
    } else if (count.stopping > 1) {
      const std::string reason = OverloadReason(role, count.load, count.left);
      if (!reason.empty()) verdict->reasons.push_back(reason);
    }
  }
}

// What is said of it → the shards of which it is true: there may be thousands.
struct Shards {
  std::string first;
  int more = 0;
};
using ExplainedShards = std::map<std::string, Shards>;

// `kind`: of the copy that is unassigned.
void JudgeShard(const ShardCopies& shard, const std::string& kind, const NoHome& no_home,
                ExplainedShards* explained, GateVerdict* verdict) {
  if (no_home.why.empty()) {
    verdict->reasons.push_back(shard.Name() + " has an unassigned " + kind);
    return;
  }
  const auto [it, is_new] = explained->try_emplace(kind + ": " + no_home.why, Shards{shard.Name()});
  if (!is_new) ++it->second.more;
}

}  // namespace

std::string OverloadReason(const std::string& role, double load, int left) {
  constexpr double kMost = 85;
  if (left == 0 || load / left <= kMost) return "";
  return "the other nodes with the role " + role + " would need " +
         std::to_string(static_cast<int>(load / left)) + " % of their CPU";
}

int MostVotersAway(const ClusterObservation& cluster, const std::vector<NodeView>& missing) {
  const bool all = std::none_of(missing.begin(), missing.end(),
                                [](const NodeView& node) { return node.ManagerEligible(); });
  const auto voters = static_cast<int>(cluster.last_committed_config.size());
  return all ? std::max(1, voters - (voters / 2 + 1) - 1) : 1;
}

GateVerdict MayStop(const ClusterObservation& cluster, const std::set<std::string>& node_ids,
                    const std::vector<NodeView>& missing, const Allowances& allowed) {
  GateVerdict verdict;
  const Places places{cluster, missing, allowed.homeless};
  for (const ShardCopies& shard : CopiesIn(cluster)) {
    std::string reason = ShardReason(places, shard, node_ids, allowed.min_copies);
    if (reason.empty()) reason = SearchReason(shard, node_ids);
    if (!reason.empty()) verdict.reasons.push_back(std::move(reason));
  }
  CheckQuorum(cluster, node_ids, missing, allowed.downtime, &verdict);
  CheckRoles(cluster, node_ids, missing, &verdict);
  verdict.holds = verdict.reasons.empty();
  return verdict;
}

bool HasOneDataNode(const ClusterObservation& cluster) {
  return std::ranges::count_if(cluster.nodes, &NodeView::HoldsData) == 1;
}

GateVerdict HasRecovered(const ClusterObservation& cluster,
                         const std::vector<HomelessReplicas>& homeless,
                         const std::vector<NodeView>& missing) {
  GateVerdict verdict;
  const HealthView& h = cluster.health;
  if (h.status == "green") return verdict;
  const Places places{cluster, missing, homeless};
  std::vector<ShardCopies> shards = CopiesIn(cluster);
  const size_t still_red = std::erase_if(
      shards, [&places](const ShardCopies& shard) { return IsStillRed(places, shard); });
  if (h.status == "red" && (still_red == 0 || std::ranges::any_of(shards, &ShardCopies::IsLost))) {
    verdict.reasons.emplace_back("the cluster is red");
  }
  if (h.initializing + h.relocating + h.in_flight_fetch > 0) {
    verdict.reasons.push_back(std::to_string(h.initializing) + " shards initializing, " +
                              std::to_string(h.relocating) + " relocating");
  }
  ExplainedShards explained;
  for (const ShardCopies& shard : shards) {
    if (HasUnassigned(shard.data)) {
      JudgeShard(shard, "copy", WhyNoHome(places, shard), &explained, &verdict);
    }
    if (HasUnassigned(shard.search)) {
      JudgeShard(shard, "search replica", WhyNoSearchHome(places, shard), &explained, &verdict);
    }
  }
  for (const auto& [why, shards] : explained) {
    const bool one = shards.more == 0;
    verdict.explained.push_back(
        shards.first + (one ? " has" : " and " + std::to_string(shards.more) + " more have") +
        " an unassigned " + why);
  }
  verdict.holds = verdict.reasons.empty();
  return verdict;
}

}  // namespace drover::rollout
