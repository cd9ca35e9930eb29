// The plan that returns a cluster to its state before a rollback, from the data that the rollback
// retained.
#ifndef DROVER_CONTROLLER_ROLLOUT_ROLLBACK_REVERT_PLAN_H_
#define DROVER_CONTROLLER_ROLLOUT_ROLLBACK_REVERT_PLAN_H_

#include <string>
#include <vector>
#include "common/base/status.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/rollout.h"

namespace drover::rollout {

// The name under which a rollback retains the data that it replaces.
std::string RetainedName(const RolloutId& rollback);

// Whether it is a rollback that has begun to replace data.
bool HasReplacedData(const Rollout& rollout);

// The same, unless most cluster managers had an empty volume.
bool IsRevertible(const Rollout& rollout);

// Whether it is a rollback that loses writes, and knows where they begin.
inline bool CanKeepWrites(const Plan& plan) {
  return plan.undo && plan.undo->lossy && !plan.undo->KeepsWrites() && !plan.Reverts() &&
         plan.undo->expected.marks.is_read;
}

// The rollback whose retained data is that of the upgraded cluster: `named`, or the first of
// several attempts. `newest` are the cluster's rollouts, the newest first. FAILED_PRECONDITION says
// why there is none.
StatusOr<const Rollout*> FindRollbackToRevert(const RolloutId& named,
                                              const std::vector<Rollout>& newest);

// All of the plan that needs no look at the hosts. `upgrade` is what `rollback` rolled back.
Plan DraftRevert(const PlanId& id, const Rollout& rollback, const Rollout& upgrade,
                 const ClusterSpec& spec);

// Adds what was observed for the draft, and the checks.
void CompleteRevert(const Rollout& rollback, const World& world, Plan* plan,
                    const std::vector<Rollout>& newest = {});

// B4 of a revert: the data is still there, and the agents can move it back.
Finding CheckRetainedData(const Plan& plan, const World& world);

// Whether its host has looked into its data directory, and has found it empty.
bool HasNoData(const ServiceView* service);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_ROLLBACK_REVERT_PLAN_H_
