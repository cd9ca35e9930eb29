#include "controller/rollout/planning/shard_copies.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <optional>
#include <utility>

#include "controller/model/version.h"

namespace drover::rollout {
namespace {

using ShardCopyList = std::vector<const ShardView*>;

bool IsStarted(const ShardView* copy) {
  return copy->state == ShardState::kStarted || copy->state == ShardState::kRelocating;
}

int CountUnassigned(const ShardCopyList& copies) {
  return static_cast<int>(std::count_if(copies.begin(), copies.end(), [](const ShardView* copy) {
    return copy->state == ShardState::kUnassigned;
  }));
}

// Nodes without a copy that are of the kind of the primary's node: data nodes, or those that hold
// searchable snapshots alone. Null where no primary is started.
std::optional<std::vector<const NodeView*>> NodesWithout(const ClusterObservation& cluster,
                                                         const ShardCopies& shard) {
  const ShardView* primary = shard.Primary();
  const NodeView* holder = primary == nullptr ? nullptr : cluster.NodeWithId(primary->node_id);
  if (holder == nullptr) return std::nullopt;
  std::set<std::string> holders;
  for (const ShardView* copy : shard.data) {
    if (copy->state != ShardState::kUnassigned) holders.insert(copy->node_id);
  }
  std::vector<const NodeView*> others;
  for (const NodeView& node : cluster.nodes) {
    const bool same_kind = HoldsShards(node) && node.HoldsData() == holder->HoldsData();
    if (same_kind && !holders.contains(node.id)) others.push_back(&node);
  }
  return others;
}

// None of these nodes may hold a replica yet, as the primary's runs a newer version (OpenSearch
// NodeVersionAllocationDecider).
bool AreOlder(const std::vector<const NodeView*>& nodes, const ClusterObservation& cluster,
              const ShardCopies& shard) {
  const auto newest = ParseVersion(cluster.NodeWithId(shard.Primary()->node_id)->version);
  return newest && std::all_of(nodes.begin(), nodes.end(), [&](const NodeView* node) {
           const auto version = ParseVersion(node->version);
           return version && *version < *newest;
         });
}

// Not more copies are missing than had no home before.
bool HadNoHome(const Places& places, const ShardCopies& shard, int missing) {
  return shard.Primary() != nullptr && std::any_of(places.homeless.begin(), places.homeless.end(),
                                                   [&](const HomelessReplicas& before) {
                                                     return before.index == shard.index &&
                                                            before.shard == shard.shard &&
                                                            missing <= before.replicas;
                                                   });
}

// In the cluster's own words; nothing where it did not say it of each unassigned one.
NoHome Said(const ShardCopyList& copies) {
  NoHome said;
  for (const ShardView* copy : copies) {
    if (copy->state != ShardState::kUnassigned) continue;
    if (copy->primary || copy->no_home.empty()) return {};
    said = {copy->no_home, !copy->home_after_upgrade};
  }
  return said;
}

bool AnyAway(const Places& places) {
  return std::any_of(places.away.begin(), places.away.end(), [](const NodeView& node) {
    return node.roles.empty() || HoldsShards(node);  // of one that was never seen nobody knows them
  });
}

}  // namespace

bool HoldsShards(const NodeView& node) {
  return node.HoldsData() || node.HasRole("warm") || node.HasRole("search");
}

std::string ShardCopies::Name() const { return "shard " + std::to_string(shard) + " of " + index; }

const ShardView* ShardCopies::Primary() const {
  const auto it = std::find_if(data.begin(), data.end(), [](const ShardView* copy) {
    return copy->primary && IsStarted(copy);
  });
  return it == data.end() ? nullptr : *it;
}

int ShardCopies::StartedWithout(const std::set<std::string>& node_ids) const {
  return static_cast<int>(std::count_if(data.begin(), data.end(), [&](const ShardView* copy) {
    return IsStarted(copy) && !node_ids.contains(copy->node_id);
  }));
}

bool ShardCopies::IsLost() const {
  const auto is_new = [](const ShardView* copy) {
    return copy->primary && copy->unassigned_reason == "INDEX_CREATED" &&
           (copy->state == ShardState::kInitializing || copy->allocation_status == "no_attempt" ||
            copy->allocation_status == "deciders_throttled");
  };
  return !data.empty() && StartedWithout({}) == 0 && std::ranges::none_of(data, is_new);
}

std::vector<ShardCopies> CopiesIn(const ClusterObservation& cluster) {
  std::map<std::pair<std::string, int>, ShardCopies> shards;
  for (const ShardView& copy : cluster.shards) {
    ShardCopies& shard = shards[{copy.index, copy.shard}];
    (copy.search_only ? shard.search : shard.data).push_back(&copy);
  }
  std::vector<ShardCopies> all;
  all.reserve(shards.size());
  for (auto& [key, shard] : shards) {
    shard.index = key.first;
    shard.shard = key.second;
    all.push_back(std::move(shard));
  }
  return all;
}

int CopiesThatWritesNeed(const IndexView& index) {
  const std::string& text = index.wait_for_active_shards;
  if (text == "all") return index.replicas + 1;
  int wanted = 1;
  std::from_chars(text.data(), text.data() + text.size(), wanted);
  return wanted;
}

int CopiesToKeep(const IndexView* index, int min_copies) {
  return index == nullptr ? min_copies : std::max(min_copies, CopiesThatWritesNeed(*index));
}

int MayBeAway(const ShardCopies& shard, int wanted) {
  const int started = shard.StartedWithout({});
  return started <= 1 ? 0 : std::max(1, started - std::max(1, wanted));
}

int SearchMayBeAway(const ShardCopies& shard) {
  const auto started =
      std::count_if(shard.search.begin(), shard.search.end(),
                    [](const ShardView* copy) { return copy->state == ShardState::kStarted; });
  return started <= 1 ? kAnyNumber : static_cast<int>(started) - 1;
}

NoHome WhyNoHome(const Places& places, const ShardCopies& shard) {
  const int missing = CountUnassigned(shard.data);
  if (missing == 0) return {};
  if (HadNoHome(places, shard, missing))
    return {"it could not be allocated before the rollout either", true};
  const auto others = NodesWithout(places.cluster, shard);
  if (others && !others->empty() && AreOlder(*others, places.cluster, shard)) {
    return {"no node of a compatible version can hold it", false};
  }
  if (AnyAway(places)) return {};
  // No node takes a second copy: this is known where the cluster could not be asked, too.
  if (others && others->empty()) return {"every eligible node already holds a copy", true};
  return Said(shard.data);
}

NoHome WhyNoSearchHome(const Places& places, const ShardCopies& shard) {
  return AnyAway(places) ? NoHome() : Said(shard.search);
}

bool OwesNothing(const ShardCopies& shard, const NoHome& no_home) {
  return std::all_of(shard.data.begin(), shard.data.end(), [&](const ShardView* copy) {
    return copy->state == ShardState::kStarted ||
           (copy->state == ShardState::kUnassigned && !no_home.why.empty());
  });
}

bool IsAloneForGood(const Places& places, const ShardCopies& shard) {
  return shard.StartedWithout({}) == 1 && WhyNoHome(places, shard).for_good;
}

std::vector<HomelessReplicas> FindHomeless(const ClusterObservation& cluster) {
  std::vector<HomelessReplicas> found;
  const Places places{cluster, {}, {}};
  for (const ShardCopies& shard : CopiesIn(cluster)) {
    if (!WhyNoHome(places, shard).for_good) continue;
    found.push_back({shard.index, shard.shard, CountUnassigned(shard.data)});
  }
  return found;
}

std::vector<HomelessReplicas> FindRedShards(const ClusterObservation& cluster) {
  std::vector<HomelessReplicas> found;
  for (const ShardCopies& shard : CopiesIn(cluster)) {
    if (shard.IsLost()) found.push_back({shard.index, shard.shard, kRedShard});
  }
  return found;
}

std::vector<std::string> RedIndexes(const ClusterObservation& cluster) {
  std::set<std::string> names;
  for (const HomelessReplicas& shard : FindRedShards(cluster)) names.insert(shard.index);
  return {names.begin(), names.end()};
}

bool IsStillRed(const Places& places, const ShardCopies& shard) {
  return CountUnassigned(shard.data) == std::ssize(shard.data) && !AnyAway(places) &&
         std::ranges::count(places.homeless,
                            HomelessReplicas{shard.index, shard.shard, kRedShard}) > 0;
}

std::vector<std::string> SearchOnlyIndices(const ClusterObservation& cluster) {
  std::vector<std::string> names;
  for (const IndexView& index : cluster.indices) {
    const auto it = index.settings.find("index.blocks.search_only");
    if (it != index.settings.end() && it->second == "true") names.push_back(index.name);
  }
  return names;
}

}  // namespace drover::rollout
