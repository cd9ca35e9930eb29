// What a snapshot lacks of the cluster that it replaces.
#ifndef DROVER_CONTROLLER_ROLLOUT_ROLLBACK_SNAPSHOT_LOSS_H_
#define DROVER_CONTROLLER_ROLLOUT_ROLLBACK_SNAPSHOT_LOSS_H_

#include <cstdint>
#include <map>
#include <string>

#include "controller/rollout/planning/inventory.h"

namespace drover::rollout {

// By how many documents the users' indexes have grown, new ones included.
uint64_t DocumentsAdded(const std::map<std::string, uint64_t>& before,
                        const std::map<std::string, uint64_t>& after);

// Without an inventory from the time of the snapshot, its own list of indexes is all there is.
void ExpectIndexesOf(const SnapshotView& snapshot, Inventory* expected);

// What a restore of the snapshot loses besides the objects that can be named.
std::string UnnamedLoss(const Inventory& expected, const Inventory& now);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_ROLLBACK_SNAPSHOT_LOSS_H_
