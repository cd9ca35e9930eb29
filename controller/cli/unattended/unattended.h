// `drover upgrade --unattended`. See docs/how-to/unattended.md.
#ifndef DROVER_CONTROLLER_CLI_UNATTENDED_UNATTENDED_H_
#define DROVER_CONTROLLER_CLI_UNATTENDED_UNATTENDED_H_

#include "controller/cli/commands/campaign.h"

namespace drover::cli {

// --unattended and --offline. After AddStart.
void AddUnattended(ArgParser* sub, PlanArgs& args);

// Succeeds only if every selected cluster is healthy, writable and current. Its last line says why.
Exit UpgradeUnattended(Session& session, const SeveralArgs& given);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_UNATTENDED_UNATTENDED_H_
