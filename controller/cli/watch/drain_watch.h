// Follows the rollouts of one drain, also through a restart of the controller.
#ifndef DROVER_CONTROLLER_CLI_WATCH_DRAIN_WATCH_H_
#define DROVER_CONTROLLER_CLI_WATCH_DRAIN_WATCH_H_

#include <string>
#include <vector>

#include "controller/cli/session.h"

namespace drover::cli {

enum class DrainGoal { kDrained, kUndrained };

// Reports progress on stderr. kOk once the goal is reached; otherwise it says why not, and returns
// the exit code of the rollout that is the cause.
Exit WatchDrain(Session& session, const std::vector<std::string>& ids, DrainGoal goal);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_WATCH_DRAIN_WATCH_H_
