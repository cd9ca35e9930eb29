// The rehearsal on the way to an upgrade.
#ifndef DROVER_CONTROLLER_CLI_COMMANDS_CLUSTERS_REHEARSE_H_
#define DROVER_CONTROLLER_CLI_COMMANDS_CLUSTERS_REHEARSE_H_

#include <optional>

#include "controller/cli/commands/rollouts/plan_args.h"
#include "controller/cli/session.h"

namespace drover::cli {

// --rehearse and the options of a rehearsal.
void AddRehearseFirst(ArgParser* sub, PlanArgs& args);

// Rehearses the plan's target if `args` ask for that. No value: the upgrade may start.
std::optional<Exit> RehearseFirst(Session& session, const PlanArgs& args, const v1::Plan& plan);

// The plan. One for another minor or major version names the rehearsal.
Lines PlanLinesFor(const PlanArgs& args, const v1::Plan& plan, const View& view);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_COMMANDS_CLUSTERS_REHEARSE_H_
