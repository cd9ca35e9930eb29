// `drover rollback --keep-writes`.
#ifndef DROVER_CONTROLLER_CLI_COMMANDS_ROLLOUTS_KEEP_WRITES_H_
#define DROVER_CONTROLLER_CLI_COMMANDS_ROLLOUTS_KEEP_WRITES_H_

#include <functional>
#include <string>

#include "controller/cli/commands/commands.h"

namespace drover::cli {

// Calls `roll_back` unless that is done, and then copies the writes that it has set aside.
Exit RollBackAndKeepWrites(Session& session, const std::string& cluster, const RollBackArgs& args,
                           const std::function<Exit()>& roll_back);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_COMMANDS_ROLLOUTS_KEEP_WRITES_H_
