#include <algorithm>
#include <charconv>
#include <map>
#include <string>
#include <vector>

#include "common/base/words.h"
#include "controller/rollout/checks/allocation_filters.h"
#include "controller/rollout/checks/calls.h"
#include "controller/rollout/checks/checks.h"

namespace drover::rollout {
namespace {

constexpr char kOfCluster[] = "cluster.routing.allocation.";
constexpr char kOfIndex[] = "index.routing.allocation.";
constexpr char kEnable[] = "index.routing.allocation.enable";
constexpr char kMostPerNode[] = "index.routing.allocation.total_shards_per_node";

using AllocationSettings = std::map<std::string, std::string>;

// Copies of the index that a node may have; 0: any number.
int MostPerNode(const IndexView& index) {
  const auto it = index.settings.find(kMostPerNode);
  if (it == index.settings.end()) return 0;
  int most = 0;
  std::from_chars(it->second.data(), it->second.data() + it->second.size(), most);
  return std::max(most, 0);
}

// Those settings of the index that keep copies from nodes. Others below the same prefix are the
// server's own notes: where the first copies of a shrunk or cloned index began, say.
AllocationSettings Restrictions(const IndexView& index) {
  AllocationSettings found;
  for (const auto& [name, value] : index.settings) {
    const bool filters = IsFilter(kOfIndex, name) && !value.empty();
    const bool limits = name == kMostPerNode && MostPerNode(index) > 0;
    if (filters || limits) found.emplace(name, value);
  }
  return found;
}

// Where the copies of one index are, and where they may be.
class Copies {
 public:
  Copies(const ClusterObservation& cluster, const IndexView& index)
      : index_(index), most_(MostPerNode(index)) {
    AllocationSettings of_cluster = cluster.transient_settings;
    of_cluster.insert(cluster.persistent_settings.begin(), cluster.persistent_settings.end());
    // The rollout lifts it when the node is back.
    std::erase_if(of_cluster,
                  [](const auto& one) { return IsRolloutExclusion(one.first, one.second); });
    for (const NodeView& node : cluster.nodes) {
      if (!HoldsSuch(node)) continue;
      if (FiltersAllow(of_cluster, kOfCluster, node) &&
          FiltersAllow(index.settings, kOfIndex, node)) {
        allowed_.push_back(&node);
      }
    }
    for (const ShardView& shard : cluster.shards) {
      if (shard.index != index.name || shard.node_id.empty() || shard.search_only) continue;
      on_node_[shard.node_id].push_back(shard.shard);
    }
  }

  // Why a copy has no node after `node` has restarted; empty if each has one. P16 reports a copy
  // that is only unavailable meanwhile.
  std::string LostWithout(const NodeView& node) const {
    const bool may_return = std::find(allowed_.begin(), allowed_.end(), &node) != allowed_.end();
    const auto held = on_node_.find(node.id);
    if (held == on_node_.end()) return "";
    const bool too_many = most_ > 0 && static_cast<int>(held->second.size()) > most_;
    if (may_return && !too_many) return "";
    for (const int shard : held->second) {
      if (!HasRoomFor(shard, node)) {
        return "its shard copies on " + node.name + " could not be allocated again after a restart";
      }
    }
    return "";
  }

 private:
  // Searchable snapshots have nodes of their own.
  bool HoldsSuch(const NodeView& node) const {
    const auto type = index_.settings.find("index.store.type");
    if (type == index_.settings.end() || type->second != "remote_snapshot") return node.HoldsData();
    return node.HasRole("search") || node.HasRole("warm");
  }

  bool HasRoomFor(int shard, const NodeView& gone) const {
    return std::any_of(allowed_.begin(), allowed_.end(), [&](const NodeView* node) {
      const auto held = on_node_.find(node->id);
      if (node == &gone) return false;
      if (held == on_node_.end()) return true;
      const std::vector<int>& shards = held->second;
      const bool full = most_ > 0 && static_cast<int>(shards.size()) >= most_;
      return !full && std::find(shards.begin(), shards.end(), shard) == shards.end();
    });
  }

  const IndexView& index_;
  const int most_;
  std::vector<const NodeView*> allowed_;
  std::map<std::string, std::vector<int>> on_node_;  // node id → shards
};

bool Leaves(const PlanRequest& request, const std::string& name) {
  const std::vector<std::string>& asked = request.members;
  return asked.empty() || std::find(asked.begin(), asked.end(), name) != asked.end();
}

std::string Lifted(const std::string& index, const AllocationSettings& settings) {
  SettingValues none;
  for (const auto& [name, value] : settings) none[name] = std::nullopt;
  return PutIndexSettings({index}, none);
}

std::string Shown(const AllocationSettings& settings) {
  return Joined(settings, ", ", [](const auto& one) { return one.first + "=" + one.second; });
}

Problem OfIndex(const CheckInput& in, const IndexView& index) {
  const auto enable = index.settings.find(kEnable);
  if (enable != index.settings.end() && !enable->second.empty() && enable->second != "all") {
    const AllocationSettings one = {*enable};
    return {
        index.name + " (" + Shown(one) + "): shard copies cannot be allocated to a restarted node",
        Lifted(index.name, one)};
  }
  const AllocationSettings restrictions = Restrictions(index);
  if (restrictions.empty()) return {};
  const Copies copies(in.world.cluster, index);
  for (const Match& match : in.matches) {
    if (match.node == nullptr || !Leaves(in.request, match.node->name)) continue;
    const std::string lost = copies.LostWithout(*match.node);
    if (lost.empty()) continue;
    return {index.name + " (" + Shown(restrictions) + "): " + lost,
            Lifted(index.name, restrictions) +
                ", wait until relocation finishes, and set it again after the rollout; or allow "
                "more nodes"};
  }
  return {};
}

Finding RunP7(const CheckInput& in) {
  std::vector<Problem> problems;
  for (const IndexView& index : in.world.cluster.indices) {
    Problem problem = in.IsAffected(index) ? OfIndex(in, index) : Problem();
    problem.subject = SubjectOf(index);
    if (!problem.empty()) problems.push_back(std::move(problem));
  }
  if (!problems.empty()) return BlockOf(problems);
  return Pass("index settings allow every shard copy to be allocated after a restart");
}

}  // namespace

Check P7() {
  return {.id = "P7",
          .title = "Index shard allocation settings",
          .asks =
              "GET _cluster/state/metadata: index.routing.allocation.* of every index; names, "
              "addresses and attributes of the nodes",
          .relies_on = {.nodes = true},
          .repeat = Repeat::kEachStop,
          .run = &RunP7};
}

}  // namespace drover::rollout
