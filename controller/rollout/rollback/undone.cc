#include "controller/rollout/rollback/undone.h"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "common/base/words.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/phases/comparing.h"
#include "controller/rollout/rollback/revert_plan.h"
#include "controller/rollout/rollback/rollback.h"
#include "controller/rollout/rollback/snapshot_loss.h"
#include "controller/rollout/writes/planned_copy.h"

namespace drover::rollout {
namespace {

// DescribeUnkeptWrites has the account of a copy that is incomplete.
void AddKeptWrites(Engine& e, const std::string& what) {
  RetainedWrites& writes = e.r().writes;
  e.r().outcome.push_back(Routine(e, what));
  if (e.plan().undo->attempt_has_served) {
    CopyResult copy = writes.copy();
    copy.losses.push_back(LossBetweenAttempts(e.r().id));
    writes.CopyEnded(std::move(copy));
  }
  if (writes.state() == WritesState::kKept && WasCopiedTo(e.r()))
    e.r().outcome.push_back(DescribeCopy(writes));
  e.r().outcome.append_range(writes.copy().notes);
  if (!writes.copy().of_plugins.empty()) {
    e.r().outcome.push_back("These indexes of plugins and Dashboards are as in the backup: " +
                            Join(writes.copy().of_plugins, 20));
  }
}

void AddLoss(Engine& e, const World& world, const std::string& what) {
  const Undo& undo = *e.plan().undo;
  e.r().outcome.push_back(Routine(e, what + ", " + undo.loss));
  if (e.plan().Reverts()) AddSharedFilesOfRevert(e);
  if (CanKeepWrites(e.plan()))
    e.r().writes.Settle(
        e.plan().request.discard_writes ? WritesState::kGivenUp : WritesState::kMissing, {});
  if (const uint64_t lost = e.r().backups.operations_lost().value_or(0); lost > 0) {
    e.r().outcome.push_back("operations that were not restored, as counted at the stop: " +
                            std::to_string(lost));
  } else if (undo.lossy && undo.tier == 2 && !e.r().backups.operations_lost()) {
    e.r().outcome.push_back(std::string("not restored: any writes since the ") +
                            (e.plan().Reverts() ? "rollback" : "backup") +
                            "; they could not be counted at the stop");
  }
  if (e.r().inventory && e.plan().StopsAll()) {
    const Inventory now = TakeInventory(e.plan().spec, world);
    const std::vector<std::string> gone =
        IndexesNotKept(ExpectedInventory(e.r()), *e.r().inventory, now);
    if (!gone.empty()) e.r().outcome.push_back("not kept: " + Join(gone, 20));
    const Inventory restored = RestoredInventory(undo.expected, now, world.cluster);
    const uint64_t lost = DocumentsAdded(restored, *e.r().inventory);
    if (undo.tier == 3 && !restored.documents.empty() && lost > 0)
      e.r().outcome.push_back("documents that were not restored: about " + std::to_string(lost));
  }
  if (!undo.first_attempt.empty())
    e.r().outcome.push_back(DescribeFirstAttempt(undo, RetainedName(e.r().id)));
}

}  // namespace

void AddUndone(Engine& e, const World& world) {
  if (!e.plan().undo) return;
  const Undo& undo = *e.plan().undo;
  const std::string what =
      e.plan().Reverts() ? "reverted rollback " + undo.reverts
                         : "rollback of " + undo.rollout + " " + drover::RollbackMethod(undo.tier);
  if (e.plan().StopsAll() && !e.plan().Reverts()) e.r().writes.RollbackEnded(world.contents.marks);
  undo.KeepsWrites() ? AddKeptWrites(e, what) : AddLoss(e, world, what);
  if (std::string saved = DescribeSavedWritesLeft(e.r(), &world.cluster); !saved.empty())
    e.r().outcome.push_back(std::move(saved));
  for (int i = 0; i < e.members(); ++i) {
    if (e.member(i).aside.empty()) continue;
    e.r().outcome.push_back(Routine(e, "kept: the volume of " + e.planned(i).name +
                                           " from before, in " + e.member(i).aside + " on " +
                                           e.planned(i).host + " (drover leftovers)"));
  }
}

}  // namespace drover::rollout
