// Carries out a MovePlan.
#ifndef DROVER_AGENT_COMPOSE_MOVE_MOVE_RUN_H_
#define DROVER_AGENT_COMPOSE_MOVE_MOVE_RUN_H_

#include <atomic>

#include "agent/compose/move/move_plan.h"

namespace drover::agent {

// Leaves each node with a new container that has not been started: a repair decides which version
// may open the data. After an error, or once `cancel` is set, it restores the files and starts the
// old containers that were running.
Status RunMove(const MoveParts& parts, const MovePlan& plan, const std::atomic<bool>& cancel);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_MOVE_MOVE_RUN_H_
