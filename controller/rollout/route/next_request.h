// The request that continues a rollout, and the command that makes a request.
#ifndef DROVER_CONTROLLER_ROLLOUT_ROUTE_NEXT_REQUEST_H_
#define DROVER_CONTROLLER_ROLLOUT_ROUTE_NEXT_REQUEST_H_

#include <optional>
#include <string>

#include "controller/rollout/planning/plan.h"

namespace drover::rollout {

// With the plan's waivers and consents, since the route may lead to a new plan. No value if only a
// request to the rollout itself continues it.
std::optional<PlanRequest> RequestToContinue(const Plan& plan);

PlanRequest RollbackRequest(const std::string& cluster);
PlanRequest RepairRequest(const std::string& cluster);

std::string CommandFor(const PlanRequest& request);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_ROUTE_NEXT_REQUEST_H_
