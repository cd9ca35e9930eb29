// The versions that a repair may start, its plan and its checks.
#ifndef DROVER_CONTROLLER_ROLLOUT_REPAIR_REPAIR_PLAN_H_
#define DROVER_CONTROLLER_ROLLOUT_REPAIR_REPAIR_PLAN_H_

#include <optional>
#include <string>
#include <vector>

#include "controller/rollout/repair/diagnosis.h"

namespace drover::rollout {

// What all nodes that are down would start.
struct RepairTarget {
  Version version;
  bool rebuilds = false;  // their data is set aside, and they recover from the other nodes
  bool moved = false;     // a data move has stopped them all, and each keeps its own version
  bool operator==(const RepairTarget&) const = default;
};

bool ServesEveryShard(const World& world);

// Whether the nodes that are down are to start on the version of their data, although others are
// newer. A rollback asks for that, because it rebuilds the newer nodes from their replicas.
bool KeepsOwnVersion(const std::vector<DiagnosedNode>& nodes, const std::optional<Version>& named,
                     const PlanRequest& request);

// Whether all nodes are down, and may start on that version without the checks of an upgrade.
bool MayUpgradeInRepair(const std::vector<DiagnosedNode>& nodes, const ClusterSpec& spec,
                        const World& world, const Version& version, const PlanRequest& request);

// In the order in which they are tried: the least change first. `upgrade` is the target of an
// upgrade that is to follow. Of `request`, the waivers count.
std::vector<RepairTarget> RepairTargets(const std::vector<DiagnosedNode>& nodes,
                                        const ClusterSpec& spec, const World& world,
                                        const std::optional<Version>& upgrade,
                                        const PlanRequest& request = {});

// The image of the running nodes, if they all have the same one, and it is another tag than the
// nodes that are down have for the same version. Otherwise empty.
std::string ImageOfRunningNodes(const std::vector<DiagnosedNode>& nodes, const Version& version);

// `project` has the image that it gets, and what an edit to that would do.
PlannedMember PlanRepairOf(const DiagnosedNode& node, const RepairTarget& target,
                           const ProjectView& project);

// Whether a new container is known to lose nothing that the present one has.
bool MayRecreate(const DiagnosedNode& node, const PlanRequest& request);

// For a node that keeps the image that it had before a data move. Nothing for any other, which
// needs a search for an image, and a trial start.
std::optional<PlannedMember> PlanStartAfterMove(const DiagnosedNode& node,
                                                const RepairTarget& target);

// Completes a plan that has its ID, request, spec and members.
void CompleteRepairPlan(const std::vector<DiagnosedNode>& nodes, const RepairTarget& target,
                        const World& world, Plan* plan);

// Guarantee 4, by the node's data directory as it is now. Empty if the plan may start it.
std::string WhyRepairDoesNotFit(const Plan& plan, const PlannedMember& member, const World& world);

// P31 for a node whose container is recreated on another data volume.
CheckResult CheckBeforeMove(const DiagnosedNode& node, Plan draft, World world);

std::vector<CheckResult> RunRepairChecks(const Plan& plan, const World& world);

// Makes the nodes at these places count as down, also between two crashes. Removes the other nodes
// that are down, and returns them. Changes nothing if `places` is empty.
std::vector<PlannedMember> SelectForRepair(const std::vector<std::string>& places,
                                           std::vector<DiagnosedNode>* nodes);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_REPAIR_REPAIR_PLAN_H_
