// `drover-agent move-data`.
#ifndef DROVER_AGENT_COMPOSE_MOVE_MOVE_COMMAND_H_
#define DROVER_AGENT_COMPOSE_MOVE_MOVE_COMMAND_H_

#include <string>
#include <vector>

#include "common/base/status.h"

namespace drover::agent {

struct MoveCommand {
  std::vector<std::string> nodes;  // PROJECT/SERVICE[=VOLUME]
  std::string confirm;             // the ID of the plan; empty: only plan
  bool json = false;
};

// Returns what to print. With `json`, a plan is {id, steps, diff}. Handles SIGINT, SIGTERM and
// SIGHUP.
StatusOr<std::string> RunMoveCommand(const MoveCommand& command, const std::string& policy_path,
                                     const std::string& state_dir);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_MOVE_MOVE_COMMAND_H_
