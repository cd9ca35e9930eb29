// Finds the line at which a Compose file names an older version than its node runs.
#ifndef DROVER_CONTROLLER_JOBS_FILE_DOWNGRADE_H_
#define DROVER_CONTROLLER_JOBS_FILE_DOWNGRADE_H_

#include <string>

#include "controller/fleet/agents.h"
#include "controller/rollout/planning/plan.h"

namespace drover::jobs {

// A sentence about the first such node, or an empty text. Blocks only if `reported` shows one.
std::string ReadFileDowngrade(fleet::Agents& agents, const rollout::ClusterSpec& spec,
                              const rollout::World& reported);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_FILE_DOWNGRADE_H_
