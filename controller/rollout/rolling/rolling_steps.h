// Guarantee 3 in a rolling upgrade or restart.
#ifndef DROVER_CONTROLLER_ROLLOUT_ROLLING_ROLLING_STEPS_H_
#define DROVER_CONTROLLER_ROLLOUT_ROLLING_ROLLING_STEPS_H_

#include <vector>

#include "controller/rollout/engine.h"

namespace drover::rollout {

// With the downtime that the plan has accepted.
GateVerdict MayStopNow(const Engine& e, const std::vector<int>& stopping,
                       const ClusterObservation& cluster);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_ROLLING_ROLLING_STEPS_H_
