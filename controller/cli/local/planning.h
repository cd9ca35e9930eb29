// What single-host mode adds to plan, upgrade, restart and cluster check. In a session with a fleet
// these functions do nothing.
#ifndef DROVER_CONTROLLER_CLI_LOCAL_PLANNING_H_
#define DROVER_CONTROLLER_CLI_LOCAL_PLANNING_H_

#include <optional>

#include "controller/cli/commands/rollouts/plan_args.h"
#include "controller/cli/session.h"

namespace drover::cli::local {

// Puts the cluster's name in place of the path. Chooses a full-cluster restart if there is no other
// backup, and allows downtime: the question or --accept-downtime confirms it later.
PlanArgs WithDefaults(Session& session, PlanArgs args);

// If the cluster has an open rollout, watches it, or refuses a command that asks for another one.
// Also ends an upgrade that an earlier command has finished. `is_on_route`: the route has found
// that the open rollout does what the command asks for.
std::optional<Exit> Attach(Session& session, const PlanArgs& args, bool is_on_route = false);

// The plan, in the form that this session shows.
Lines PlanLines(const v1::Plan& plan, const View& view);

// Prints what a plan that can start does to this host, unless its short form has said so.
void ExplainImpact(Session& session, const v1::Plan& plan);

// Refuses a plan with downtime that nobody would be asked about.
std::optional<Exit> RefuseUnacceptedDowntime(Session& session, const PlanArgs& args,
                                             const v1::Plan& plan);

}  // namespace drover::cli::local

#endif  // DROVER_CONTROLLER_CLI_LOCAL_PLANNING_H_
