// `upgrade --keep-backups N` and `--max-backup-age DURATION`.
#ifndef DROVER_CONTROLLER_CLI_COMMANDS_ROLLOUTS_KEEP_BACKUPS_H_
#define DROVER_CONTROLLER_CLI_COMMANDS_ROLLOUTS_KEEP_BACKUPS_H_

#include "controller/cli/commands/rollouts/plan_args.h"
#include "controller/cli/session.h"

namespace drover::cli {

// After an upgrade that ended with `upgraded`, removes what the controller lists as expired.
// Returns `upgraded`, or an error if that was a success and something could not be listed or
// removed.
Exit KeepNewestBackups(Session& session, const PlanArgs& args, Exit upgraded);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_COMMANDS_ROLLOUTS_KEEP_BACKUPS_H_
