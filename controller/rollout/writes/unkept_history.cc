#include "controller/rollout/writes/unkept_history.h"

#include <algorithm>
#include "controller/rollout/planning/snapshots/restore.h"
#include "controller/rollout/rollback/revert_plan.h"
#include "controller/rollout/writes/planned_copy.h"

namespace drover::rollout {
namespace {

// False only if the marks at the stop show none. Its plan also counts what plugins have written.
bool MayHaveClientsWrites(const Rollout& rollback) {
  const Undo& undo = *rollback.plan->undo;
  if (!rollback.inventory || !rollback.inventory->marks.is_read || !undo.first_attempt.empty() ||
      !undo.expected.marks.is_read || !rollback.writes.copy().losses.empty())
    return true;
  return HaveClientsWritten(undo.expected.marks, rollback.inventory->marks);
}

}  // namespace

bool IsSystemIndex(const std::string& name, const IndexMarks& index) {
  return index.is_system || IsPluginIndex(name);
}

bool HasOtherDocuments(const std::string& name, const IndexMarks& now, const WriteMarks& before) {
  for (size_t i = 0; i < now.shards.size(); ++i) {
    const ShardMark was = before.Of(name, i);
    if (now.shards[i].operations != was.operations ||
        (!was.history.empty() && now.shards[i].history != was.history))
      return true;
  }
  return false;
}

std::vector<UnkeptWrites> FindUnkeptWrites(const UpgradeHistory& history) {
  std::vector<UnkeptWrites> found;
  for (const Rollout* one : history.RollbacksInEffect()) {
    if (!one->writes.AreUnkept() || !MayHaveClientsWrites(*one)) continue;
    const bool is_latest = one == history.LatestRollback();
    const bool can_copy = is_latest && one->writes.CanKeepMore() && MarksOfBackup(*one).is_read;
    found.push_back(
        {one->id.str(), one->writes.copy().losses, is_latest, can_copy, !HasEnded(one->phase)});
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
  return {WritesState::kGivenUp, rollback.writes.copy(), record};
}

}  // namespace drover::rollout
