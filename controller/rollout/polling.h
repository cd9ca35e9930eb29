// How often a waiting rollout asks the cluster. These delays only space out repetitions: a gate is
// always decided on a fresh observation, and the first one is requested at once.
#ifndef DROVER_CONTROLLER_ROLLOUT_POLLING_H_
#define DROVER_CONTROLLER_ROLLOUT_POLLING_H_

#include "controller/rollout/engine.h"

namespace drover::rollout {

// The least time between two requests for the cluster state, by its size. At least a second.
Millis StateInterval(const Plan& plan);

// The same, and longer as the rollout's present wait gets older.
Millis GateInterval(const Engine& e);

// How long a node's health request waits in the cluster. The list of nodes is read after each.
Millis JoinInterval(const Engine& e);

// A tenth of the time already spent, so that an end is noticed at most that much late.
Millis SnapshotInterval(Millis elapsed);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_POLLING_H_
