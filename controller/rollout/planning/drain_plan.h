// How the plan of a drain differs from that of a restart.
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_DRAIN_PLAN_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_DRAIN_PLAN_H_

#include <string>

#include "controller/rollout/planning/match.h"
#include "controller/rollout/planning/plan.h"

namespace drover::rollout {

// Whether the cluster can spare all its nodes on the host at once.
inline constexpr char kDrainCheck[] = "H1";

// Selects the nodes on the host, and decides whether stopping them is an accepted outage.
void SelectDrained(const ClusterSpec& spec, const World& world, PlanRequest* request);

// Puts those nodes into one batch, and adds H1 to the checks.
void CompleteDrainPlan(const World& world, Plan* plan);

// Why the host cannot run the action, and what to do; empty if it can.
std::string ActionProblem(const HostView& host, const std::string& action);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_DRAIN_PLAN_H_
