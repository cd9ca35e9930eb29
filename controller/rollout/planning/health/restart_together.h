// For a change with which a restarted node could not join the others.
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_HEALTH_RESTART_TOGETHER_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_HEALTH_RESTART_TOGETHER_H_

#include <string>

#include "controller/model/cluster_spec.h"

namespace drover::rollout {

// The commands that stop all nodes, and start them from their present files.
std::string HowToRestartTogether(const ClusterSpec& spec);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_HEALTH_RESTART_TOGETHER_H_
