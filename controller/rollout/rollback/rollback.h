// Which way back to the old version there is now (opensearch.md M4). Only what was seen counts: a
// tier that is offered and does not hold would cost data.
#ifndef DROVER_CONTROLLER_ROLLOUT_ROLLBACK_ROLLBACK_H_
#define DROVER_CONTROLLER_ROLLOUT_ROLLBACK_ROLLBACK_H_

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "controller/model/observation.h"
#include "controller/rollout/rollback/lost_writes.h"
#include "controller/rollout/rollout.h"

namespace drover::rollout {

// 0: the new image has opened no volume. 1: members are rebuilt one by one from the copies on old
// nodes. 2: every volume comes back from its cold copy. 3: a fresh cluster, filled from the
// snapshot.
inline constexpr int kNoTier = -1;

struct WayBack {
  int tier = kNoTier;
  std::string does;     // "rebuild os-1 and os-2 from the copies on old nodes, one at a time"
  std::string loss;     // "no loss", or what is lost
  bool lossy = false;   // something that a client was told is stored is lost, or may be
  std::string because;  // why no better tier is open; empty where it needs no reason

  std::string ToString() const;  // "from replicas (tier 1), …, no loss"
};

// The best way back from `rollout`, or, where `tier` is above 0, that one. `cluster` is null where
// the cluster does not answer. kNoTier with `because` where there is none. The operations of
// indexes are compared where they were asked for.
WayBack FindWayBack(const Rollout& rollout, const ClusterObservation* cluster, int tier = 0);

// The ways back that there will be while `plan` is carried out, a sentence each, in the order in
// which one takes the place of the other. Empty where it changes no image or is a rollback itself.
std::vector<std::string> WaysBackAhead(const Plan& plan);

// Whether the voters outside `upgraded` can elect a cluster manager.
bool OldQuorum(const ClusterObservation& cluster, const std::set<std::string>& upgraded);

// Why the members with these node ids could not be rebuilt from the others without a loss; empty
// where they could.
std::string RebuildObstacle(const ClusterObservation& cluster,
                            const std::set<std::string>& upgraded, const std::string& old_version);

// A shard that no node has a started copy of; empty where each has one.
std::string ShardWithoutCopy(const ClusterObservation& cluster);

// Whether a rollback replaces the node's data, and its host has not confirmed that yet.
bool AwaitsReplacement(const PlannedMember& node, const MemberState& state);

// Whether the plan is a rollback by cold copies of which it says that nothing is lost.
bool PromisesNoLoss(const Plan& plan);
// Why that no longer holds; empty if it does, or if the plan does not say so. `states` is empty
// before the rollback starts.
std::string WhyNotLossless(const Plan& plan, const std::vector<MemberState>& states,
                           const World& world);

// Whether the new image of the rollout has run on any member.
bool NewImageRan(const Rollout& rollout);

// Whether a rollback has started nodes on empty volumes, and not yet restored all of the snapshot.
bool LacksSnapshotData(const Rollout& rollout);

// Names the index in which a rollback of release 0.1.0 has saved what clients wrote to the emptied
// cluster; otherwise empty. `cluster` is null if it was not asked.
std::string DescribeSavedWritesLeft(const Rollout& rollout, const ClusterObservation* cluster);

// Members whose volume the new image has opened and that do not run the old version again; indexes
// in the plan's members.
std::vector<size_t> UpgradedMembers(const Rollout& rollout, const ClusterObservation* cluster);

// An index that keeps a node of version `from` from joining; empty if there is none.
std::string NewerIndex(const ClusterObservation& cluster, const std::string& from);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_ROLLBACK_ROLLBACK_H_
