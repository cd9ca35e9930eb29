#include <cstdlib>
#include <string>

#include "controller/rollout/checks/checks.h"

namespace drover::rollout {
namespace {

// What the cluster counts together (OpenSearch ShardLimitValidator).
struct Pool {
  std::string setting;
  int per_node = 0;
  int64_t shards = 0;
  int nodes = 0;

  int64_t Most(int nodes_away) const {
    return static_cast<int64_t>(per_node) * (nodes - nodes_away);
  }
};

bool IsSearchableSnapshot(const IndexView& index) {
  const auto it = index.settings.find("index.store.type");
  return it != index.settings.end() && it->second == "remote_snapshot";
}

int64_t ShardsOf(const IndexView& index) {
  const auto it = index.settings.find("index.number_of_search_replicas");
  const int search = it == index.settings.end() ? 0 : std::atoi(it->second.c_str());
  return static_cast<int64_t>(index.shards) * (1 + index.replicas + search);
}

struct Pools {
  Pool local{"cluster.max_shards_per_node"};
  Pool remote{"cluster.max_remote_capable_shards_per_node"};
};

// Searchable snapshots have a limit of their own since 3.4. Before, they count with the others, and
// the nodes that hold them do too.
Pools PoolsOf(const ClusterObservation& cluster) {
  Pools pools;
  const bool apart = cluster.max_remote_shards_per_node.has_value();
  pools.local.per_node = cluster.max_shards_per_node.value_or(0);
  pools.remote.per_node = cluster.max_remote_shards_per_node.value_or(0);
  for (const NodeView& node : cluster.nodes) {
    const bool warm = node.HasRole("warm");
    if (node.HoldsData() || node.HasRole("search") || (warm && !apart)) ++pools.local.nodes;
    if (warm) ++pools.remote.nodes;
  }
  for (const IndexView& index : cluster.indices) {
    if (!index.open) continue;
    Pool& pool = apart && IsSearchableSnapshot(index) ? pools.remote : pools.local;
    pool.shards += ShardsOf(index);
  }
  return pools;
}

Finding JudgeLocal(const Pool& pool) {
  const std::string evidence = std::to_string(pool.shards) + " shards; " + pool.setting + " " +
                               std::to_string(pool.per_node) + " allows " +
                               std::to_string(pool.Most(0)) + " on " + std::to_string(pool.nodes) +
                               " data nodes";
  if (pool.shards >= pool.Most(0)) {
    return Block(
        evidence + ": no index can be created, and new versions create system indexes at startup",
        "delete or shrink indexes, or raise " + pool.setting);
  }
  if (pool.nodes > 1 && pool.shards >= pool.Most(1)) {
    return Warn(
        evidence + ", but " + std::to_string(pool.Most(1)) +
            " while a node is down: index creation and rollovers would fail during that time",
        "delete indexes, raise " + pool.setting + ", or choose a time when no index is created");
  }
  return Pass(evidence);
}

// No version mounts a snapshot by itself: a full pool holds nothing up.
bool IsFull(const Pool& remote) {
  return remote.shards > 0 && remote.shards >= remote.Most(remote.nodes > 1 ? 1 : 0);
}

Finding RunP21(const CheckInput& in) {
  if (!in.world.cluster.max_shards_per_node) {
    return NotChecked(
        "cluster.max_shards_per_node is not known (GET _cluster/settings)",
        "check that Drover's user has permission to read cluster settings, including defaults");
  }
  const Pools pools = PoolsOf(in.world.cluster);
  Finding local = JudgeLocal(pools.local);
  const Pool& remote = pools.remote;
  if (local.verdict != Verdict::kPass || !IsFull(remote)) return local;
  return Warn(
      std::to_string(remote.shards) + " shards of searchable snapshots; " + remote.setting + " " +
          std::to_string(remote.per_node) + " allows " + std::to_string(remote.Most(0)) + " on " +
          std::to_string(remote.nodes) +
          " warm nodes: no snapshot can be mounted while a node is down",
      "raise " + remote.setting + ", or choose a time when no snapshot needs to be mounted");
}

}  // namespace

Check P21() {
  return {.id = "P21",
          .title = "Shard limit",
          .asks =
              "the shards of all open indexes, cluster.max_shards_per_node, data nodes; of "
              "searchable snapshots cluster.max_remote_capable_shards_per_node, warm nodes",
          .repeat = Repeat::kOnce,
          .run = &RunP21};
}

}  // namespace drover::rollout
