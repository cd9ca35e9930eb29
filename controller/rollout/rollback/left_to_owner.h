// What an upgrade moves besides the nodes, and a rollback or revert cannot take back itself. Its
// plan and its ending read this one list, which goes by the containers.
#ifndef DROVER_CONTROLLER_ROLLOUT_ROLLBACK_LEFT_TO_OWNER_H_
#define DROVER_CONTROLLER_ROLLOUT_ROLLBACK_LEFT_TO_OWNER_H_

#include <optional>

#include "controller/rollout/planning/plan.h"

namespace drover::rollout {

class Engine;

// B11, which only warns. No value if nothing is left to the owner.
std::optional<CheckResult> CheckLeftToOwner(const Plan& plan, const World& world);

// Adds the list to the outcome; of an upgrade, the services that have to follow it. A Dashboards
// that cannot work is a problem of the rollout.
void ReportLeftToOwner(Engine& e, const World& world);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_ROLLBACK_LEFT_TO_OWNER_H_
