// The parts of CHECKING that also judge a rollback before it takes over from a paused rollout.
#ifndef DROVER_CONTROLLER_ROLLOUT_PHASES_PREPARING_H_
#define DROVER_CONTROLLER_ROLLOUT_PHASES_PREPARING_H_

#include <string>
#include <vector>

#include "controller/rollout/rollout.h"

namespace drover::rollout {

// The observation that the checks at the start of the plan need, without the repository.
ObserveWorld ObservationForChecks(const Plan& plan);

// The disconnected hosts of the containers that the plan changes; `with_others`: of any node.
std::vector<std::string> LostHosts(const Plan& plan, const World& world, bool with_others = false);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PHASES_PREPARING_H_
