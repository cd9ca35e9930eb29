// How long a rollback takes.
#ifndef DROVER_CONTROLLER_ROLLOUT_ROLLBACK_ESTIMATE_H_
#define DROVER_CONTROLLER_ROLLOUT_ROLLBACK_ESTIMATE_H_

#include "controller/rollout/rollout.h"

namespace drover::rollout {

// Sets Plan::expected and its basis. It assumes that hosts do not share their cores.
void EstimateRollback(const Rollout& undone, const History& history, const World& world,
                      Plan* plan);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_ROLLBACK_ESTIMATE_H_
