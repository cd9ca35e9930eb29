// How much a plan's snapshot copies, and how long that takes.
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_SNAPSHOTS_SNAPSHOT_COST_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_SNAPSHOTS_SNAPSHOT_COST_H_

#include "controller/rollout/planning/plan.h"

namespace drover::rollout {

// OpenSearch cannot tell in advance what a snapshot will copy, so this compares the size of each
// index with its size in World::snapshot_base. `plan` must have its repository set.
SnapshotCost EstimateSnapshot(const Plan& plan, const World& world, const History& history);

// Of all primaries in the snapshot of that plan, however little it has copied itself.
Millis ExpectedRestoreTime(const Plan& upgrade);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_SNAPSHOTS_SNAPSHOT_COST_H_
