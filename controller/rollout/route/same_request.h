// Whether a command asks for what a rollout already does.
#ifndef DROVER_CONTROLLER_ROLLOUT_ROUTE_SAME_REQUEST_H_
#define DROVER_CONTROLLER_ROLLOUT_ROUTE_SAME_REQUEST_H_

#include <string>

#include "common/base/rollout_type.h"
#include "controller/rollout/planning/plan.h"
#include "controller/rollout/rollout.h"

namespace drover::rollout {

RolloutType TypeOf(const Plan& plan);

// Whether `to`, as typed after --to, means the target of the plan: as a version, as a range or as
// a vendor's tag.
bool NamesTarget(const std::string& to, const Plan& plan);

bool Fulfills(const Rollout& rollout, const PlanRequest& request);

// A waiver covers the problems that its plan named, so one that has appeared since needs a new
// plan too.
bool NeedsNewWaiver(const Rollout& open, const PlanRequest& request);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_ROUTE_SAME_REQUEST_H_
