#include "controller/rollout/rollback/unkept_history.h"

#include <algorithm>
#include "controller/rollout/planning/snapshots/restore.h"
#include "controller/rollout/rollback/planned_copy.h"
#include "controller/rollout/rollback/revert_plan.h"
#include "controller/rollout/rollback/rollback.h"

namespace drover::rollout {
namespace {

// Whether it was closed before its copy, and another rollout has gone on with its data.
bool WasLeftWithoutCopy(const Rollout& rollback, const UpgradeHistory& history) {
  if (!HasReplacedData(rollback) || !HasEnded(rollback.phase) || LacksSnapshotData(rollback) ||
      rollback.phase == Phase::kRolledBack || rollback.writes.closing == Closing::kNone)
    return false;
  bool has_gone_on = false;
  for (const Rollout& later : history.rollouts()) {
    if (&later == &rollback) break;
    if (later.plan->undo && NewImageRan(later) &&
        later.plan->undo->rollout == rollback.plan->undo->rollout)
      return false;
    has_gone_on = has_gone_on || !later.plan->undo;
  }
  return has_gone_on;
}

// Newest first.
std::vector<const Rollout*> RollbacksInEffect(const UpgradeHistory& history) {
  std::vector<const Rollout*> rollbacks;
  for (const Rollout& one : history.rollouts()) {
    if ((one.phase == Phase::kRolledBack && one.plan->undo &&
         history.UndoneBy(one.plan->undo->rollout) == &one) ||
        WasLeftWithoutCopy(one, history))
      rollbacks.push_back(&one);
  }
  return rollbacks;
}

// False only if the marks at the stop show none. Its plan also counts what plugins have written.
bool MayHaveClientsWrites(const Rollout& rollback) {
  const Undo& undo = *rollback.plan->undo;
  if (!rollback.inventory || !rollback.inventory->marks.is_read || !undo.first_attempt.empty() ||
      !rollback.writes.copy.problems.empty())
    return true;
  return HaveClientsWritten(undo.expected.marks, rollback.inventory->marks);
}

}  // namespace

bool IsSystemIndex(const std::string& name, const IndexMarks& index) {
  return index.is_system || IsPluginIndex(name);
}

const Rollout* LatestRollback(const UpgradeHistory& history) {
  const auto changed = std::ranges::find_if(history.rollouts(), [](const Rollout& one) {
    return one.plan->ChangesVersion() && NewImageRan(one);
  });
  if (changed != history.rollouts().end() && WasLeftWithoutCopy(*changed, history))
    return &*changed;
  const Rollout* upgrade = history.LastUpgrade();
  const Rollout* undo = upgrade == nullptr ? nullptr : history.UndoneBy(upgrade->id.str());
  if (undo == nullptr || undo->phase != Phase::kRolledBack) return nullptr;
  const std::vector<const Rollout*> rollbacks = RollbacksInEffect(history);
  return !rollbacks.empty() && history.Find(rollbacks.front()->plan->undo->rollout) != nullptr
             ? rollbacks.front()
             : undo;
}

std::vector<UnkeptWrites> FindUnkeptWrites(const UpgradeHistory& history) {
  std::vector<UnkeptWrites> found;
  for (const Rollout* one : RollbacksInEffect(history)) {
    if (one->writes.state != WritesState::kWaiting || !MayHaveClientsWrites(*one)) continue;
    const bool is_latest = one == LatestRollback(history);
    found.push_back({one->id.str(), one->writes.copy.problems, is_latest,
                     is_latest && !one->writes.copy.is_final});
  }
  return found;
}

bool HoldsWritesOf(const std::string& name, const Rollout& rollback) {
  const std::string& first = rollback.plan->undo->first_attempt;
  return name == RetainedName(first.empty() ? rollback.id : RolloutId(first));
}

WritesUpdated GiveUpWrites(const Rollout& rollback, const std::string& by) {
  Record record;
  record.kind = "writes.given_up";
  record.text = by + " has given up the writes that are only in the retained data";
  record.fields = {{"by", by}};
  return {WritesState::kGivenUp, rollback.writes.copy, record};
}

}  // namespace drover::rollout
