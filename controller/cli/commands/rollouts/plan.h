// The two halves of `drover upgrade` for one cluster.
#ifndef DROVER_CONTROLLER_CLI_COMMANDS_ROLLOUTS_PLAN_H_
#define DROVER_CONTROLLER_CLI_COMMANDS_ROLLOUTS_PLAN_H_

#include "controller/cli/commands/rollouts/plan_args.h"
#include "controller/cli/session.h"

namespace drover::cli {

// What cannot work is refused before anything is called.
Status CanRun(const Session& session, const PlanArgs& args);

// `drover plan` and --dry-run: shows the plan, and starts nothing.
Exit MakePlan(Session& session, const PlanArgs& given);

// Says that the rollout has started, in place of watching it.
Exit Detach(Session& session, const v1::Rollout& rollout);

grpc::Status CreatePlan(Session& session, const PlanArgs& args, v1::Plan& plan);

// Says where an upgrade over several versions has stopped, and how to go on.
void ExplainHalfway(Session& session, const PlanArgs& args, const std::string& target);

// Shows the plan and asks for it, unless `is_confirmed`. Then starts and watches it.
Exit StartPlan(Session& session, const PlanArgs& args, const v1::Plan& plan,
               bool is_confirmed = false);

// The same, with any further hops.
Exit RunPlan(Session& session, const PlanArgs& args, const v1::Plan& plan,
             bool is_confirmed = false);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_COMMANDS_ROLLOUTS_PLAN_H_
