// A rollback's part of its outcome.

#ifndef DROVER_CONTROLLER_ROLLOUT_ROLLBACK_UNDONE_H_
#define DROVER_CONTROLLER_ROLLOUT_ROLLBACK_UNDONE_H_

#include "controller/rollout/engine.h"

namespace drover::rollout {

// What it has kept, what it has cost, and what is retained of before.
void AddUndone(Engine& e, const World& world);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_ROLLBACK_UNDONE_H_
