// Which safeguards against a failed start a plan has. That depends on its agents.
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_SAFEGUARDS_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_SAFEGUARDS_H_

#include "controller/rollout/planning/plan.h"

namespace drover::rollout {

// The ID of the trial start among a rollout's checks.
inline constexpr char kTrialCheck[] = "T1";

// Sets PlannedMember::checks_start and Plan::returns_to_service.
void AddSafeguards(const World& world, Plan* plan);

// Whether the request may become a full-cluster restart: its only node is down either way, and a
// volume backup then costs almost nothing.
bool PrefersFullRestart(const PlanRequest& request, const ClusterSpec& spec);

// For the plan: a line for each reason in PlannedMember::no_return.
std::vector<std::string> DescribeMissingReturns(const Plan& plan);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_SAFEGUARDS_H_
