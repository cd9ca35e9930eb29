#include "controller/rollout/full_restart/return_to_service.h"

#include <algorithm>

#include "common/base/words.h"

namespace drover::rollout {
namespace {

constexpr Millis kCompareLimit{10 * 60'000};
constexpr Millis kRestoreLimit{4 * 3'600'000};

// It failed before it was done, in its first run on this backup. Its translogs show any write.
bool FailedWhileOpeningShards(const Engine& e, const MemberState& m) {
  return m.failure && m.failure->cause != health::Cause::kNone &&
         m.failure->step > MemberStep::kJoined && m.failure->step < MemberStep::kDone &&
         m.watch.retried_at <= e.r().backups.taken_at();
}

// Why a write cannot be ruled out, or there is nothing to return to. Empty if a return may begin.
std::string ReturnObstacle(const Engine& e) {
  if (e.r().backups.outdated()) return "a node may have run since the backups";
  for (int i = 0; i < e.members(); ++i) {
    const MemberState& m = e.member(i);
    const std::string& name = e.planned(i).name;
    if (m.skipped) return name + " was skipped";
    const bool has_joined = !m.version.empty() && m.version != e.plan().from_version;
    if (((has_joined || !m.node.stopped()) && !FailedWhileOpeningShards(e, m)) ||
        (m.failure && m.failure->other_data)) {
      return name + " has served, so clients may have written";
    }
    if (m.NewImageRan() && !m.backup.taken())
      return name + " has no volume backup of its latest data";
  }
  return "";
}

// The step of the node that is furthest behind; kNone if no return has begun.
ReturnStep EarliestReturnStep(const Rollout& rollout) {
  ReturnStep earliest = ReturnStep::kNone;
  for (const MemberState& m : rollout.members) {
    if (m.return_step == ReturnStep::kNone) continue;
    if (earliest == ReturnStep::kNone || m.return_step < earliest) earliest = m.return_step;
  }
  return earliest;
}

bool BeginReturn(Engine& e) {
  // Otherwise the pause starts the previous containers, which still exist.
  if (!e.plan().returns_to_service || !NewImageRan(e.r())) return false;
  e.r().returning = {ReturnObstacle(e), {}};
  if (!e.r().returning.obstacle.empty()) return false;
  for (MemberState& m : e.r().members) {
    if (m.NewImageRan()) m.return_step = ReturnStep::kCompare;
    m.attempts = 0;
  }
  e.Say("rollout.returning",
        e.plan().Target() + " did not start; returning to " + e.plan().from_version);
  return true;
}

void OrderReturnStep(Engine& e, int i) {
  const PlannedMember& planned = e.planned(i);
  const std::string& backup = e.r().backups.name();
  if (e.member(i).return_step == ReturnStep::kStop) {
    e.member(i).node.FoundDown();
    return OrderStop(e, i, "stop-failed", {});
  }
  if (e.member(i).return_step != ReturnStep::kRestore) {
    e.Order(i, "compare", CompareVolume{planned.service, backup}, kCompareLimit);
    return;
  }
  const RestoreVolume volume{planned.service, planned.cold_copy, backup, backup + "-failed"};
  e.Order(i, "return", RestoreContainer{volume, planned.image_id}, kRestoreLimit);
}

void OnBackupRestored(Engine& e, int i, const OperationEnd& end) {
  MemberState& m = e.member(i);
  const PlannedMember& planned = e.planned(i);
  m.node.BackupRestored(end.container_id);
  if (m.version == e.plan().Target()) {
    m.version.clear();
    e.r().cleanup.MayHaveChanged(kAllocation);  // the backup has the setting from the stop
  }
  m.crashed = false;
  m.return_step = ReturnStep::kRestored;
  e.r().snapshot.outdated = true;
  e.r().backups.Restored(e.r().members);
  e.r().returning.kept.push_back(end.aside + (end.path.empty() ? "" : " and " + end.path) + " on " +
                                 planned.host);
  e.Say("member.returned", planned.name + ": its backup and its previous container are restored", i,
        {{"aside", end.aside}, {"log", end.path}});
}

void OnReturnStepFailed(Engine& e, int i, const OperationEnd& end) {
  MemberState& m = e.member(i);
  if (RetriesOperation(e, i, end)) return;
  e.r().returning.obstacle = e.planned(i).name + ": " + end.message;
  // A refused request has not begun, but an earlier one may have.
  const bool untouched = end.state == OperationState::kRefused && m.attempts == 0;
  if (end.intact || untouched) m.return_step = ReturnStep::kCompare;
}

// The old version may have served since the backups, and the new one is not known to have.
bool MayHaveNewerOldData(const Engine& e) {
  const auto& members = e.r().members;
  return e.r().backups.ForRollback(members).outdated &&
         std::ranges::count(members, e.plan().Target(), &MemberState::version) == 0;
}

}  // namespace

bool HasReturned(const Rollout& rollout) {
  return EarliestReturnStep(rollout) == ReturnStep::kRestored && !NewImageRan(rollout);
}

// All nodes take each step together. A running node is compared before it is stopped, because it
// may serve clients that Drover cannot see.
bool AdvanceReturn(Engine& e) {
  if (EarliestReturnStep(e.r()) == ReturnStep::kNone && !BeginReturn(e)) return false;
  const ReturnStep step = EarliestReturnStep(e.r());
  if (step == ReturnStep::kRestored || !e.r().returning.obstacle.empty()) return false;
  const ReturnStep next = step == ReturnStep::kCompared ? ReturnStep::kRestore : step;
  for (int i = 0; i < e.members(); ++i) {
    ReturnStep& own = e.member(i).return_step;
    if (own == step) own = next;
    if (own == next) OrderReturnStep(e, i);
  }
  return true;
}

bool OnReturnOperationEnded(Engine& e, int i, const Verb& verb, const OperationEnd& end) {
  MemberState& m = e.member(i);
  const bool restores = std::holds_alternative<RestoreContainer>(verb);
  const bool compares = std::holds_alternative<CompareVolume>(verb);
  const bool stops =
      std::holds_alternative<StopService>(verb) && m.return_step == ReturnStep::kStop;
  if (!restores && !compares && !stops) return false;
  if (end.state != OperationState::kSucceeded) {
    OnReturnStepFailed(e, i, end);
    return true;
  }
  m.attempts = 0;
  if (restores) {
    OnBackupRestored(e, i, end);
  } else if (stops) {
    m.crashed = true;
    m.return_step = ReturnStep::kCompareAgain;
  } else if (!end.added.empty()) {
    if (m.version != e.plan().Target()) e.r().backups.NodeMayHaveRun();
    e.r().returning.obstacle =
        e.planned(i).name + " has opened its shards, so clients may have written";
  } else {
    m.return_step =
        m.return_step == ReturnStep::kCompare ? ReturnStep::kStop : ReturnStep::kCompared;
  }
  return true;
}

void DropPendingComparisons(Engine& e) {
  std::erase_if(e.r().outstanding, [](const Outstanding& o) {
    const auto* start = std::get_if<StartOperation>(&o.action);
    return start != nullptr && std::holds_alternative<CompareVolume>(start->order.verb);
  });
}

std::string DescribeReturn(Engine& e) {
  const ReturnState& state = e.r().returning;
  if (HasReturned(e.r())) {
    return ". Drover has put back the data and containers of " + e.plan().from_version +
           ", and no write was lost";
  }
  if (state.obstacle.empty()) return "";
  const std::string& old = e.plan().from_version;
  std::string text = ". Drover did not return to " + old + " by itself: " + state.obstacle;
  if (!MayHaveNewerOldData(e)) return text;
  return text + ". If `drover repair " + e.plan().spec.name + " --plan` shows that " + old +
         " wrote the data of every node last, start that version yourself and abort; a rollback "
         "would lose what it has written since the backup";
}

bool ResumesReturn(Engine& e) {
  e.r().returning.obstacle.clear();
  if (std::ranges::count(e.r().members, ReturnStep::kRestore, &MemberState::return_step) > 0) {
    return true;
  }
  e.r().returning = {};
  for (MemberState& m : e.r().members) m.return_step = ReturnStep::kNone;
  return false;
}

}  // namespace drover::rollout
