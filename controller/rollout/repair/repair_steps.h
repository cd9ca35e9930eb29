// A repair is a full-cluster restart of the nodes that are down. It changes no cluster setting, and
// never returns to the containers from before, which may be too old for the data.
#ifndef DROVER_CONTROLLER_ROLLOUT_REPAIR_REPAIR_STEPS_H_
#define DROVER_CONTROLLER_ROLLOUT_REPAIR_REPAIR_STEPS_H_

#include "controller/rollout/engine.h"

namespace drover::rollout {

Steps RepairSteps(Steps steps);

// Passes in any other rollout.
RuleVerdict RepairStillFits(const StopGate& gate);
// After that rule: a node that has come back as planned is only verified. False for any other.
bool AdoptRecoveredNode(Engine& e, int i, const World& world);

// The node gets PlannedMember::container, so its files and its tag do not matter.
bool StartsPlannedContainer(const Engine& e, int i);

// Whether the shards have come as far as they can. They may have been unassigned before the repair.
bool RepairHasSettled(Engine& e, const ClusterObservation& cluster, const std::string& mark);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_REPAIR_REPAIR_STEPS_H_
