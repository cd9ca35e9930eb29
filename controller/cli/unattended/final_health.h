// Whether the clusters of an unattended upgrade are healthy and writable.
#ifndef DROVER_CONTROLLER_CLI_UNATTENDED_FINAL_HEALTH_H_
#define DROVER_CONTROLLER_CLI_UNATTENDED_FINAL_HEALTH_H_

#include "controller/cli/commands/rollouts/plan_args.h"
#include "controller/cli/session.h"
#include "controller/cli/unattended/failure.h"

namespace drover::cli {

// Gives clusters that are starting, as after a reboot, a minute to do so.
grpc::Status FetchSettledClusters(Session& session, const PlanArgs& args,
                                  v1::ListClustersResponse& list);

// One for each cluster that is not, or could not be checked.
RunFailures FindUnhealthyClusters(Session& session, const PlanArgs& args, bool may_be_starting);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_UNATTENDED_FINAL_HEALTH_H_
