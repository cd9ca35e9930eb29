#include "controller/rollout/writes/automatic_revert.h"

#include <cstdint>
#include <string>

#include "controller/rollout/rollback/revert_plan.h"
#include "controller/rollout/writes/closed_start.h"
#include "controller/rollout/writes/planned_copy.h"

namespace drover::rollout {

std::string WhyNoRevert(const Plan& rollback) {
  if (rollback.request.from_files) return "it does not edit these Compose files";
  return rollback.request.Waives(kClosedStartCheck) ? "the nodes start open to clients" : "";
}

bool HasLeftToRevert(const Rollout& rollback) {
  return rollback.phase == Phase::kFailed && rollback.writes.IsReverting();
}

RolloutId IdOfRevert(const RolloutId& rollback) {
  // FNV-1a, because std::hash may differ between builds.
  uint32_t hash = 2'166'136'261;
  for (const char c : rollback.str()) hash = (hash ^ static_cast<uint8_t>(c)) * 16'777'619;
  std::string id;
  for (; id.size() < 8; hash >>= 4) id += "0123456789abcdef"[hash % 16];
  return RolloutId(id);
}

std::optional<RolloutId> FindRevertToFollow(const Rollout& rollback,
                                            const UpgradeHistory* history) {
  if (HasLeftToRevert(rollback)) return IdOfRevert(rollback.id);
  if (history == nullptr || history->rollouts().empty() || !rollback.plan->undo ||
      !HasEnded(rollback.phase))
    return std::nullopt;
  const Rollout& last = history->rollouts().front();
  const bool takes_over = last.plan->Reverts() && !HasEnded(last.phase) &&
                          last.plan->undo->rollout == rollback.plan->undo->rollout;
  return takes_over && !rollback.plan->Reverts() ? std::optional(last.id) : std::nullopt;
}

StatusOr<Plan> PlanAutomaticRevert(const Rollout& rollback, const UpgradeHistory& history,
                                   const World& world) {
  DROVER_ASSIGN_OR_RETURN(const Rollout* first,
                          FindRollbackToRevert(rollback.id, history.rollouts()));
  const Rollout* upgrade = history.Find(rollback.plan->undo->rollout);
  if (upgrade == nullptr) return NotFound("there is no record of its upgrade");
  Plan plan =
      DraftRevert(PlanId(IdOfRevert(rollback.id).str()), *first, *upgrade, rollback.plan->spec);
  CompleteRevert(*first, world, &plan, history.rollouts());
  Undo& undo = *plan.undo;
  if (undo.lossy) return FailedPrecondition("clients may have reached the older version");
  undo.failed = {rollback.reason, rollback.writes.copy().losses, CommandToRepeat(*rollback.plan),
                 rollback.summary.downtime.value_or(Downtime()).from};
  plan.created_by = rollback.started_by;
  plan.request.unattended = false;
  plan.checks.clear();  // its start runs them, on more than this world has
  // That version has just served, and search is down.
  for (PlannedMember& node : plan.members) node.checks_start = false;
  return plan;
}

bool BeginsRevert(Engine& e, const std::string& reason) {
  RetainedWrites& writes = e.r().writes;
  if (writes.IsReverting()) {
    writes.CancelRevert();
    return false;
  }
  // An operator who has asked for a pause decides what follows.
  if (!writes.KeepsNodesClosed() || writes.was_opened() || !e.r().holds.empty() ||
      e.plan().undo->goal != WritesGoal::kKeepAll || !WhyNoRevert(e.plan()).empty() ||
      !IsRevertible(e.r()) || FindLostMember(e) != nullptr)
    return false;
  BeginRestore(e, Phase::kFailed, reason);
  writes.BeginRevert();
  e.r().progress_at.reset();
  return true;
}

void AdvanceRevert(Engine& e) {
  if (e.Busy(kOwnSlot) || AwaitAllAgents(e) == Flow::kWait) return;
  for (int i = 0; i < e.slots(); ++i) {
    if (e.Busy(i)) return;
  }
  e.WaitFor(kOwnSlot, "the plan of its revert", std::nullopt, {WaitKind::kObservation});
  e.Do(kOwnSlot, "before-revert", ObserveWorld::ForHosts());
}

void OnObservedForRevert(Engine& e, const Observed& seen) {
  NoteOpenedNodes(e, seen.world);
  if (!seen.no_revert.empty())
    return Pause(e, e.r().reason + "; it is not reverted, because " + seen.no_revert);
  const std::string revert = IdOfRevert(e.r().id).str();
  e.Say("rollback.reverting",
        "The rollback has failed. Reverting it, so that " + e.plan().from_version + " serves again",
        kOwnSlot, {{"revert", revert}});
  e.r().outcome = {"rollout " + revert + " reverts it to " + e.plan().from_version};
  e.Enter(Phase::kFailed);
}

}  // namespace drover::rollout
