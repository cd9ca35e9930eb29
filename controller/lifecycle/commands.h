// The subcommands of drover-controller. Each returns what it has to tell the user.
#ifndef DROVER_CONTROLLER_LIFECYCLE_COMMANDS_H_
#define DROVER_CONTROLLER_LIFECYCLE_COMMANDS_H_

#include <string>

#include "common/base/status.h"
#include "controller/config/config.h"

namespace drover::lifecycle {

StatusOr<std::string> InitCommand(const config::CommandLine& command);
StatusOr<std::string> BackupCommand(const config::CommandLine& command);
StatusOr<std::string> RestoreCommand(const config::CommandLine& command);

}  // namespace drover::lifecycle

#endif  // DROVER_CONTROLLER_LIFECYCLE_COMMANDS_H_
