// Compares the nodes of a plan with those of the live cluster and of the current cluster file.
#ifndef DROVER_CONTROLLER_ROLLOUT_GATE_MEMBERSHIP_H_
#define DROVER_CONTROLLER_ROLLOUT_GATE_MEMBERSHIP_H_

#include <vector>

#include "controller/rollout/checks/checks.h"
#include "controller/rollout/gate/stop_gate.h"
#include "controller/rollout/rollout.h"

namespace drover::rollout {

// The cluster file that is applied now, or the plan's if that is unknown.
const ClusterSpec& CurrentFile(const Plan& plan, const World& world);

// For any two types that have a host, a project and a service.
bool IsSameService(const auto& a, const auto& b) {
  return a.host == b.host && a.project == b.project && a.service == b.service;
}
bool ListsService(const auto& list, const auto& wanted) {
  return std::ranges::any_of(list, [&](const auto& one) { return IsSameService(one, wanted); });
}

// The nodes of the cluster that the plan does not know. `states` is empty before a rollout starts.
std::vector<const NodeView*> UnplannedNodes(const Plan& plan,
                                            const std::vector<MemberState>& states,
                                            const World& world);

// Why the plan must not stop a node of the cluster as it is now.
std::vector<Problem> MembershipConflicts(const Plan& plan, const std::vector<MemberState>& states,
                                         const World& world);

// A rule of every stop gate. The batch starts over if nodes were removed, and a conflict pauses.
RuleVerdict PlanFitsMembership(const StopGate& gate);

// Records the nodes that were added and removed, and leaves the removed ones out.
void NoteMembership(Engine& e, const World& world);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_GATE_MEMBERSHIP_H_
