// Which copies of a shard count, which are owed, and which can have no home: for gates, plan,
// checks and rollback alike.
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_SHARD_COPIES_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_SHARD_COPIES_H_

#include <limits>
#include <set>
#include <string>
#include <vector>

#include "controller/model/observation.h"
#include "controller/rollout/planning/plan.h"

namespace drover::rollout {

// Whether shards can be on the node: data nodes have them, warm nodes those of searchable
// snapshots, search nodes search replicas.
bool HoldsShards(const NodeView& node);

// The copies of one shard; pointers are into the observation.
struct ShardCopies {
  std::string index;
  int shard = 0;
  // The primary and its replicas: each of them can bring the shard back. None where the index is
  // search-only, as its data is in the remote store alone.
  std::vector<const ShardView*> data;
  // Search replicas can never become the primary: none keeps data safe, and none is missed for it.
  std::vector<const ShardView*> search;

  std::string Name() const;  // "shard 0 of logs"
  // The primary, where it is started; else null.
  const ShardView* Primary() const;
  // Started data copies on other nodes than these.
  int StartedWithout(const std::set<std::string>& node_ids) const;
  // There is data, and no started copy of it. Not while a new index is getting its first copy:
  // OpenSearch reports that as yellow too.
  bool IsLost() const;
};

// By index and shard.
std::vector<ShardCopies> CopiesIn(const ClusterObservation& cluster);

// Copies that a write to the index waits for (index.write.wait_for_active_shards).
int CopiesThatWritesNeed(const IndexView& index);

// How many of each shard should stay started while members are away: `min_copies`, or what writes
// need. `index` is null where nothing is known of it.
int CopiesToKeep(const IndexView* index, int min_copies);

// How many of the started data copies may be away at once so that `wanted` are left; where there
// are not so many, all but one. 0: none.
int MayBeAway(const ShardCopies& shard, int wanted);

// For copies that are away for a while whatever is done.
inline constexpr int kAnyNumber = std::numeric_limits<int>::max() / 2;
// The same of its search replicas: all but one, as without one searches fail. A single one is away
// with its node.
int SearchMayBeAway(const ShardCopies& shard);

// What is known of the nodes that could take a copy.
struct Places {
  const ClusterObservation& cluster;
  // Nodes that belong to the cluster and are not in it. While one of them can hold shards, nobody
  // knows that a copy has no home but from before.
  const std::vector<NodeView>& away;
  const std::vector<HomelessReplicas>& homeless;  // before the rollout
};

// Why no node takes the unassigned ones among a shard's copies; nobody misses them then.
struct NoHome {
  std::string why;        // empty: none is unassigned, a node could take one, or nobody knows
  bool for_good = false;  // else until more nodes run the newest version
};
NoHome WhyNoHome(const Places& places, const ShardCopies& shard);
// The same of its search replicas.
NoHome WhyNoSearchHome(const Places& places, const ShardCopies& shard);

// None of its data copies is missing but what has no home, and none moves.
bool OwesNothing(const ShardCopies& shard, const NoHome& no_home);

// Whether the shard has one started copy, and no node could ever take another.
bool IsAloneForGood(const Places& places, const ShardCopies& shard);

// Replicas that have no home for good.
std::vector<HomelessReplicas> FindHomeless(const ClusterObservation& cluster);

// As HomelessReplicas::replicas: the primary was unassigned too. It is stored with the plan.
inline constexpr int kRedShard = -1;

// Shards with no started copy, each marked with kRedShard.
std::vector<HomelessReplicas> FindRedShards(const ClusterObservation& cluster);
// The names of their indexes, sorted.
std::vector<std::string> RedIndexes(const ClusterObservation& cluster);

// The shard was red before the rollout and all its copies are still unassigned, although no node
// that could hold one is missing. A stop cannot take a started copy from it.
bool IsStillRed(const Places& places, const ShardCopies& shard);

// Names of the indexes that have search replicas alone (POST INDEX/_scale): no snapshot can hold
// them.
std::vector<std::string> SearchOnlyIndices(const ClusterObservation& cluster);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_SHARD_COPIES_H_
