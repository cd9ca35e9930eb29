// `upgrade --keep-backups N`.
#ifndef DROVER_CONTROLLER_CLI_COMMANDS_KEEP_BACKUPS_H_
#define DROVER_CONTROLLER_CLI_COMMANDS_KEEP_BACKUPS_H_

#include "controller/cli/commands/plan_args.h"
#include "controller/cli/session.h"

namespace drover::cli {

// After an upgrade that ended with `upgraded`, removes the volume backups and snapshots of rollouts
// before each cluster's last N successful upgrades that have one. Retained data and other snapshots
// stay. Returns `upgraded`, or an error if that was a success and something could not be listed or
// removed.
Exit KeepNewestBackups(Session& session, const PlanArgs& args, Exit upgraded);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_COMMANDS_KEEP_BACKUPS_H_
