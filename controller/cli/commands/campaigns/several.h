// `plan` and `cluster check` of several clusters: which can go to a version, and what keeps the
// others.
#ifndef DROVER_CONTROLLER_CLI_COMMANDS_CAMPAIGNS_SEVERAL_H_
#define DROVER_CONTROLLER_CLI_COMMANDS_CAMPAIGNS_SEVERAL_H_

#include "controller/cli/commands/rollouts/plan_args.h"

namespace drover::cli {

// Of the clusters that `args.choice` names; `plans`: with what each plan comes to.
Exit CheckSeveral(Session& session, const PlanArgs& args, bool plans);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_COMMANDS_CAMPAIGNS_SEVERAL_H_
