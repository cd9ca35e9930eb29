// `drover upgrade --unattended`. See docs/how-to/unattended.md.
#ifndef DROVER_CONTROLLER_CLI_UNATTENDED_UNATTENDED_H_
#define DROVER_CONTROLLER_CLI_UNATTENDED_UNATTENDED_H_

#include "controller/cli/commands/campaigns/campaign.h"
#include "controller/cli/unattended/failure.h"

namespace drover::cli {

// --unattended and --offline. After AddStart.
void AddUnattended(ArgParser* sub, PlanArgs& args);

// Prints a line for each, the most urgent last, and returns its exit code. Needs at least one.
Exit ReportFailures(Session& session, const RunFailures& failures);

// Succeeds only if every selected cluster is healthy, writable and current. Its last line says why.
Exit UpgradeUnattended(Session& session, const SeveralArgs& given);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_UNATTENDED_UNATTENDED_H_
