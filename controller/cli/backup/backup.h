// `drover backup`, `drover restore`, and the upload of `drover upgrade`.
#ifndef DROVER_CONTROLLER_CLI_BACKUP_BACKUP_H_
#define DROVER_CONTROLLER_CLI_BACKUP_BACKUP_H_

#include "controller/cli/commands/rollouts/plan_args.h"

namespace drover::cli {

void AddBackup(ArgParser& app, Command& selected);
void AddBackupRestore(ArgParser& app, Command& selected);

// For an upgrade. Both do nothing without the restic options.
Status CheckUpload(Session& session, const PlanArgs& args);
Status UploadAfterUpgrade(Session& session, const PlanArgs& args, Exit upgraded);

// A failed upload turns a success into Exit::kProblems.
Exit WithUpload(Session& session, Exit exit, const Status& upload);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_BACKUP_BACKUP_H_
