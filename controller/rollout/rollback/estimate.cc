#include "controller/rollout/rollback/estimate.h"

#include <algorithm>

#include "controller/rollout/planning/snapshots/snapshot_cost.h"
#include "controller/rollout/writes/closed_start.h"
#include "controller/rollout/writes/planned_copy.h"

namespace drover::rollout {
namespace {

// A host runs one temporary node at a time. One that has left other nodes starts twice.
int TemporaryStarts(const Plan& plan) {
  int64_t most = 0;
  for (const PlannedMember& one : plan.members)
    most = std::max(most, std::ranges::count(plan.members, one.host, &PlannedMember::host));
  return plan.members.size() == 1 ? 1 : 2 * static_cast<int>(most);
}

}  // namespace

void EstimateRollback(const Rollout& undone, const History& history, const World& world,
                      Plan* plan) {
  const Millis member = history.rollouts > 0 ? history.member : Millis(15'000);
  plan->expected = member * plan->batches;
  // A copy comes back as fast as it was made, and closed nodes start twice.
  if (plan->request.tier == 2 || PlansClosedStart(*plan)) plan->expected += member;
  if (plan->undo->CopiesWrites())
    plan->expected += (member * TemporaryStarts(*plan)) + ExpectedCopyTime(*plan, world);
  if (plan->request.tier == 3) plan->expected += ExpectedRestoreTime(*undone.plan);
  plan->expected_from = history.rollouts > 0 ? "earlier rollouts of this cluster: a guess"
                                             : "no rollout of this cluster yet: a guess";
}

}  // namespace drover::rollout
