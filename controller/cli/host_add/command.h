// `drover host add`: installs and enrolls agents over SSH, and registers their clusters.
#ifndef DROVER_CONTROLLER_CLI_HOST_ADD_COMMAND_H_
#define DROVER_CONTROLLER_CLI_HOST_ADD_COMMAND_H_

#include "controller/cli/commands/commands.h"

namespace drover::cli::host_add {

void AddCommand(ArgParser& hosts, Command& selected);

}  // namespace drover::cli::host_add

#endif  // DROVER_CONTROLLER_CLI_HOST_ADD_COMMAND_H_
