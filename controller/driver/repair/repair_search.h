// Finds by trial starts a version on which the nodes that are down start.
#ifndef DROVER_CONTROLLER_DRIVER_REPAIR_REPAIR_SEARCH_H_
#define DROVER_CONTROLLER_DRIVER_REPAIR_REPAIR_SEARCH_H_

#include <optional>

#include "controller/driver/repair/repair_report.h"
#include "controller/fleet/agents.h"

namespace drover::driver {

// `draft` has its ID, request and spec. Adds the trials to `report`, and a plan or advice. Fails if
// `upgrade`, the target of an upgrade that is to follow, is impossible. Blocks.
Status SearchRepair(fleet::Agents& agents, const rollout::Plan& draft, const rollout::World& world,
                    const std::optional<rollout::Version>& upgrade, RepairReport* report);

// If that has found nothing, the same for the target of the upgrade that `request` precedes.
void TryTargetOfUpgrade(fleet::Agents& agents, rollout::Plan draft, const rollout::World& world,
                        const rollout::PlanRequest& request, RepairReport* report);

}  // namespace drover::driver

#endif  // DROVER_CONTROLLER_DRIVER_REPAIR_REPAIR_SEARCH_H_
