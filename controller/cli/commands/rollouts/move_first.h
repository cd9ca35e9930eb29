// The step of a single-host upgrade that first moves the data to a named volume.
#ifndef DROVER_CONTROLLER_CLI_COMMANDS_ROLLOUTS_MOVE_FIRST_H_
#define DROVER_CONTROLLER_CLI_COMMANDS_ROLLOUTS_MOVE_FIRST_H_

#include <optional>

#include "controller/cli/commands/rollouts/plan_args.h"
#include "controller/cli/local/data_move.h"

namespace drover::cli {

// Nothing unless `plan` needs the step, or --move-data asks for it, and no other check blocks.
std::optional<local::DataMove> PlanMoveFirst(Session& session, const PlanArgs& args,
                                             const v1::Plan& plan);

// The step, and the plan that follows it.
Lines RenderMoveFirst(Session& session, const local::DataMove& move, v1::Plan plan);

// Asks once for both. The upgrade is planned again after the move.
Exit MoveAndUpgrade(Session& session, const PlanArgs& args, const local::DataMove& move,
                    const v1::Plan& plan);

// After --unattended.
void AddMoveData(ArgParser* sub, PlanArgs& args);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_COMMANDS_ROLLOUTS_MOVE_FIRST_H_
