// What a caller asks to be planned.
#ifndef DROVER_CONTROLLER_API_ROLLOUTS_PLAN_REQUEST_H_
#define DROVER_CONTROLLER_API_ROLLOUTS_PLAN_REQUEST_H_

#include "controller/api/convert/convert.h"
#include "controller/api/server/authorize.h"

namespace drover::api {

// INVALID_ARGUMENT for a kind that is not planned; PERMISSION_DENIED where the caller may not waive
// a check or answer for a backup. The cluster's name may be empty.
StatusOr<rollout::PlanRequest> ReadPlanRequest(const Caller& caller,
                                               const pb::CreatePlanRequest& request);

// The inverse: sets the request that plans the same change again, with all of its options.
void WritePlanRequest(const rollout::Plan& plan, pb::GetPlanResponse* out);

// INVALID_ARGUMENT if an upgrade of several clusters has no target that their plans could use.
Status CheckTargetOfSeveral(const rollout::PlanRequest& wanted);

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_ROLLOUTS_PLAN_REQUEST_H_
