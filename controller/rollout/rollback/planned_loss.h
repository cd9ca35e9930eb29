// What the plan of a rollback expects the cluster to contain afterwards, and says is lost.
#ifndef DROVER_CONTROLLER_ROLLOUT_ROLLBACK_PLANNED_LOSS_H_
#define DROVER_CONTROLLER_ROLLOUT_ROLLBACK_PLANNED_LOSS_H_

#include <vector>

#include "controller/rollout/rollout.h"

namespace drover::rollout {

// The repositories of searchable snapshots, which stay red in a new cluster without them.
void AddRepositoriesInUse(const Rollout& undone, const World& world, Plan* plan);

// Undo::expected, and the present objects and documents that it leaves out.
void AddInventory(const Rollout& undone, const World& world, Plan* plan);

// Undo::first_attempt, if `newest` has one. After AddInventory.
void AddFirstAttempt(const std::vector<Rollout>& newest, const World& world, Plan* plan);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_ROLLBACK_PLANNED_LOSS_H_
