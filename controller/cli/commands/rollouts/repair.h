// `drover repair`.
#ifndef DROVER_CONTROLLER_CLI_COMMANDS_ROLLOUTS_REPAIR_H_
#define DROVER_CONTROLLER_CLI_COMMANDS_ROLLOUTS_REPAIR_H_

#include <functional>

#include "controller/cli/commands/rollouts/plan_args.h"
#include "controller/cli/local/data_move.h"

namespace drover::cli {

// Repairs the nodes that are down. Once they serve, `next` is called, and gives the result.
Exit RepairAndThen(Session& session, const PlanArgs& args, const std::function<Exit()>& next);

// Starts the nodes that a route names, before its next step.
Exit RepairOnRoute(Session& session, const PlanArgs& args, const v1::FindRouteResponse& route);

// Starts nodes whose data was just restored from this backup.
Exit StartRestoredNodes(Session& session, const PlanArgs& args, const v1::BackupContents& backup,
                        const std::function<void()>& on_start);

grpc::Status DiagnoseNodes(Session& session, const PlanArgs& args,
                           v1::PlanRepairResponse& response);

// Runs a confirmed move of running nodes, and starts them on the same version.
Exit MoveAndStart(Session& session, const PlanArgs& args, const local::DataMove& move);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_COMMANDS_ROLLOUTS_REPAIR_H_
