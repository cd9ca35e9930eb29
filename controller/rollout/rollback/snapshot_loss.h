// What a snapshot lacks of the cluster that it replaces.
#ifndef DROVER_CONTROLLER_ROLLOUT_ROLLBACK_SNAPSHOT_LOSS_H_
#define DROVER_CONTROLLER_ROLLOUT_ROLLBACK_SNAPSHOT_LOSS_H_

#include <cstdint>
#include <string>

#include "controller/rollout/planning/plan.h"

namespace drover::rollout {

// By how many documents the users' indexes have grown. One that was created since counts in full,
// even if it has the name of an earlier one.
uint64_t DocumentsAdded(const Inventory& before, const Inventory& now);

// Which data a revert returns, for a rollback with a `first_attempt`. `retained` names its own.
std::string DescribeFirstAttempt(const Undo& undo, const std::string& retained);

// Leaves out the indexes that clients deleted between the inventory and the snapshot. Without an
// inventory from that time, the snapshot's own list of indexes is all there is.
void ExpectIndexesOf(const SnapshotView& snapshot, const ClusterContents& contents,
                     Inventory* expected);

// What a restore of the snapshot loses besides the objects that can be named.
std::string UnnamedLoss(const Inventory& expected, const Inventory& now, bool is_same_cluster);

// For the ending. `replaced` is from just before the rollback's stop, and `now` from its end.
std::vector<std::string> IndexesNotKept(const Inventory& expected, const Inventory& replaced,
                                        const Inventory& now);
// `expected` with the documents that the snapshot has turned out to have. Clients write between the
// inventory and the snapshot, and since the restore.
Inventory RestoredInventory(Inventory expected, const Inventory& now,
                            const ClusterObservation& cluster);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_ROLLBACK_SNAPSHOT_LOSS_H_
