// `drover rollback --keep-writes`.
#ifndef DROVER_CONTROLLER_CLI_COMMANDS_ROLLOUTS_KEEP_WRITES_H_
#define DROVER_CONTROLLER_CLI_COMMANDS_ROLLOUTS_KEEP_WRITES_H_

#include <optional>
#include <string>

#include "controller/cli/commands/commands.h"

namespace drover::cli {

// Copies the writes that a finished rollback has left. No value if the last upgrade is in effect.
std::optional<Exit> KeepWritesLater(Session& session, const std::string& cluster,
                                    const RollBackArgs& args);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_COMMANDS_ROLLOUTS_KEEP_WRITES_H_
