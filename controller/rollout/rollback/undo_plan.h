// The plan of a rollback: what undoes a rollout, by the tier that is open (opensearch.md M4).
#ifndef DROVER_CONTROLLER_ROLLOUT_ROLLBACK_UNDO_PLAN_H_
#define DROVER_CONTROLLER_ROLLOUT_ROLLBACK_UNDO_PLAN_H_

#include <vector>

#include "common/base/status.h"
#include "controller/rollout/planning/plan.h"
#include "controller/rollout/rollback/rollback.h"

namespace drover::rollout {

// The request that undoes `upgrade`: its tier and strategy by what is seen of the cluster. `tier`
// is the one that the operator asks for; 0: the best. FAILED_PRECONDITION where the rollout changed
// nothing, runs, or where that tier is not open; says what can be done.
StatusOr<PlanRequest> UndoRequest(const Rollout& upgrade, int tier, const World& world);

// `request` comes from UndoRequest and `world` was seen with it, hosts included.
// FAILED_PRECONDITION where something of the undone rollout is not known that the way back needs.
// `newest` has the rollouts since `upgrade`, newest first.
StatusOr<Plan> MakeUndoPlan(const PlanId& id, const PlanRequest& request, const Rollout& upgrade,
                            const ClusterSpec& spec, const World& world, const History& history,
                            const std::vector<Rollout>& newest = {});

// The image that a member ran before the upgrade, also if `plan` found it upgraded already.
std::string OriginalImage(const PlannedMember& member, const Plan& plan);

// The current nodes, each with the image that it would return to as its `to_image`.
std::vector<PlannedMember> ReturningMembers(const Rollout& upgrade, const World& world);

// See UpgradeByHand in choice.h.
inline bool UndoesUpgradeByHand(const Plan& plan) {
  return plan.undo && plan.undo->rollout == plan.spec.name;
}

// The name of the cold copies that a rollback puts back.
const std::string& CopiesOf(const Plan& plan);

// How World::cold_copies names the copy of a member.
std::string CopyName(const PlannedMember& member, const std::string& copy);

// undo_checks.cc: B1 to B5, in place of the checks of an upgrade: a cluster that is down or
// broken is no reason not to go back.
std::vector<CheckResult> RunUndoChecks(const Plan& plan, const World& world);

// Why those checks would refuse a rollback from the snapshot of `upgrade`, as a line for its
// outcome; empty if `world` shows no reason.
std::string DescribeRollbackObstacles(const Rollout& upgrade, const World& world);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_ROLLBACK_UNDO_PLAN_H_
