#include "controller/rollout/rollback/undo_refusal.h"

#include "common/base/printed_commands.h"
#include "controller/rollout/control.h"
#include "controller/rollout/rollback/revert_plan.h"
#include "controller/rollout/rollback/undo_files.h"

namespace drover::rollout {

std::string NoBackupOfUpgradeByHand(const std::string& nodes) {
  return "Drover did not upgrade " + nodes + ", so it has no backup from before that";
}

bool IsPartialRepair(const Plan& plan) {
  return plan.request.repair && (!plan.others.empty() || plan.mixed_versions);
}

Status CheckUndoable(const Rollout& undone) {
  const std::string id = undone.id.str();
  if (undone.plan->request.restored)
    return FailedPrecondition(
        "restore " + id +
        " cannot be rolled back. To find the data that it has replaced: drover leftovers");
  if (IsPartialRepair(*undone.plan)) {
    return FailedPrecondition(
        "repair " + id +
        " cannot be rolled back: it has no backup of a whole cluster on one version. "
        "To roll back an earlier upgrade, find its ID with: drover rollout ls");
  }
  if (!undone.plan->request.repair && undone.plan->ChangesImages() &&
      !undone.plan->ChangesVersion()) {
    return FailedPrecondition("rollout " + id +
                              " kept the version, so no data has to be rolled back. To return to "
                              "the previous image: " +
                              HowToReturnToImage(*undone.plan));
  }
  if (undone.plan->OfService()) {
    const std::string& name = undone.plan->spec.name;
    return FailedPrecondition(
        name + " is a service: to roll it back, upgrade it to its previous version: " +
        printed::Upgrade(name, undone.plan->from_version));
  }
  if (undone.plan->Reverts()) {
    return FailedPrecondition("rollout " + id + " is a revert; to roll back again: " +
                              printed::RollbackOf(undone.plan->undo->rollout));
  }
  if (undone.plan->undo && undone.phase == Phase::kRolledBack) {
    return FailedPrecondition("rollout " + id + " is a rollback and has undone rollout " +
                              undone.plan->undo->rollout + "; to upgrade again: " +
                              printed::Upgrade(undone.plan->spec.name, undone.plan->from_version));
  }
  if (undone.plan->undo) {
    return FailedPrecondition(
        "rollout " + id + " is itself a rollback; to use another method: " +
        printed::RollbackOf(undone.plan->undo->rollout) + " --tier N" +
        (IsRevertible(undone) ? "; to return to the state before it: " + printed::Revert(id) : ""));
  }
  if (!undone.plan->ChangesImages()) {
    return FailedPrecondition(
        "rollout " + id + " is a restart: it changed no image, so there is nothing to roll back");
  }
  if (IsPausing(undone)) {
    return FailedPrecondition("rollout " + id + " is still cleaning up for its pause; try again " +
                              "when this has ended: drover rollout watch " + id);
  }
  if (!HasEnded(undone.phase) && !CanAsk(undone, Request::kHandOver).ok()) {
    return FailedPrecondition("rollout " + id + " is " + Name(undone.phase) +
                              ". To pause it and roll back: " +
                              printed::Rollback(undone.plan->spec.name) + " --continue");
  }
  return OkStatus();
}

}  // namespace drover::rollout
