// drover rollout ls
#ifndef DROVER_CONTROLLER_CLI_COMMANDS_ROLLOUTS_ROLLOUT_LIST_H_
#define DROVER_CONTROLLER_CLI_COMMANDS_ROLLOUTS_ROLLOUT_LIST_H_

#include "controller/cli/commands/commands.h"

namespace drover::cli {

void AddRolloutList(ArgParser* group, Command& selected);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_COMMANDS_ROLLOUTS_ROLLOUT_LIST_H_
