// Rollouts to undo, their rollbacks, and what a rollback finds.
#ifndef DROVER_TESTS_UNIT_ROLLOUT_UNDO_RUNS_H_
#define DROVER_TESTS_UNIT_ROLLOUT_UNDO_RUNS_H_

#include <functional>
#include <string>

#include "tests/unit/rollout/harness.h"

namespace drover::rollout::testing {

// An upgrade by a full stop, started; each index had 100 operations.
Harness FullStop();

// One that has paused: both cluster managers ended at boot, and os-3, with data alone, was not
// started. Nobody answers, so that it owes its settings.
Harness PausedStop();

// An upgrade that pauses after its first member.
Harness PausedRoll();

// The shards as they are once their primaries have moved away from the upgraded node.
void MovePrimariesOff(World* world, const std::string& from);

// Every cluster manager is told how a cluster begins.
World Told(World world);

// The plan that undoes the harness's rollout as its world is now; `tier` 0: the best.
StatusOr<Plan> UndoOf(const Harness& undone, int tier = 0, bool discard_writes = false);
// As with --accept-loss: it pauses after a failure, instead of being reverted.
inline Plan AcceptingLoss(Plan plan) {
  plan.request.accept_loss = true;
  plan.undo->goal = std::min(plan.undo->goal, WritesGoal::kKeepMost);
  return plan;
}
// As with a waiver of B13.
inline Plan StartingOpen(Plan plan) {
  plan.request.waivers.push_back({"B13", "no client runs", "owner"});
  return plan;
}
inline StatusOr<Plan> DiscardOf(const Harness& undone, int tier = 0) {
  return UndoOf(undone, tier, true);
}

// The rollback, on what the undone rollout left.
Harness Back(const Harness& undone, const Plan& plan);

// The rollback of a paused roll, begun as far as `there`; its only member is `upgraded`.
Harness TierOne(const std::function<bool(const Harness&)>& there, std::string* upgraded);

}  // namespace drover::rollout::testing

#endif  // DROVER_TESTS_UNIT_ROLLOUT_UNDO_RUNS_H_
