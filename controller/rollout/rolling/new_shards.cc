#include "controller/rollout/rolling/new_shards.h"

#include <algorithm>
#include <string>
#include <vector>

#include "common/base/words.h"
#include "controller/rollout/checks/allocation_filters.h"
#include "controller/rollout/phases/comparing.h"
#include "controller/rollout/planning/snapshots/restore.h"

namespace drover::rollout {
namespace {

bool ClientsCreateIndexes(const Engine& e, const ClusterObservation& cluster) {
  return e.r().inventory && std::ranges::any_of(cluster.indices, [&e](const IndexView& index) {
           return IsUserIndex(index.name) && IsNewIndex(*e.r().inventory, index.name);
         });
}

// They stay as the owner has set them.
bool HasOwnFilters(const ClusterObservation& cluster) {
  const auto is_own = [](const auto& setting) {
    return IsFilter("cluster.routing.allocation.", setting.first) && !setting.second.empty() &&
           !IsRolloutExclusion(setting.first, setting.second);
  };
  return std::ranges::any_of(cluster.persistent_settings, is_own) ||
         std::ranges::any_of(cluster.transient_settings, is_own);
}

// An index with auto-expanding replicas drops one for each excluded node, and not necessarily the
// one on that node. And a new index needs some node.
bool LeavesEnoughNodes(const ClusterObservation& cluster, const std::vector<std::string>& ids) {
  const auto nodes_left = [&](const std::map<std::string, std::string>& filters) {
    return std::ranges::count_if(cluster.nodes, [&](const NodeView& node) {
      return node.HoldsData() && std::ranges::count(ids, node.id) == 0 &&
             FiltersAllow(filters, "index.routing.allocation.", node);
    });
  };
  return nodes_left({}) > 0 && std::ranges::all_of(cluster.indices, [&](const IndexView& index) {
           const std::string& range = index.auto_expand_replicas;
           return range.empty() || range == "false" || nodes_left(index.settings) > std::ssize(ids);
         });
}

void RecordExclusion(Engine& e, const std::optional<std::string>& value) {
  e.r().cleanup.Record({kExcludedNodes, std::nullopt, std::nullopt});
  e.r().cleanup.Changes(kExcludedNodes, value);
}

}  // namespace

void PlanNodeExclusion(Engine& e, const StopGate& gate) {
  const ClusterObservation& cluster = gate.world.cluster;
  std::vector<std::string> ids;
  for (const int i : gate.batch) {
    if (e.plan().StopsAll() || TakesClusterDown(e.plan(), i)) return;
    const NodeView* node = NodeOf(e, i, cluster.nodes);
    if (node != nullptr && node->HoldsData()) ids.push_back(node->id);
  }
  if (ids.empty() || !ClientsCreateIndexes(e, cluster) || HasOwnFilters(cluster) ||
      !LeavesEnoughNodes(cluster, ids))
    return;
  RecordExclusion(e, kExclusionMark + Joined(ids, ","));
}

bool IsExclusionPending(const Engine& e) {
  const RecordedSetting* exclusion = e.r().cleanup.Find(kExcludedNodes);
  return exclusion != nullptr && exclusion->changed;
}

void AddNodeExclusion(const Engine& e, Settings* settings) {
  const RecordedSetting* exclusion = e.r().cleanup.Find(kExcludedNodes);
  if (exclusion == nullptr || !exclusion->changed) return;
  (*settings)[kExcludedNodes] = exclusion->now;
  // With "primaries", those of the node would begin to move away.
  if (exclusion->now) (*settings)[kAllocation] = kOnlyNewPrimaries;
}

void ClaimNodeExclusion(Engine& e, const ClusterObservation& cluster) {
  const auto found = cluster.persistent_settings.find(kExcludedNodes);
  if (found != cluster.persistent_settings.end() && IsRolloutExclusion(found->first, found->second))
    RecordExclusion(e, found->second);
}

}  // namespace drover::rollout
