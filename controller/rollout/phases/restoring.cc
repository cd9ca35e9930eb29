// RESTORING: the way from anywhere to a pause, an abort or a failure with nothing left behind
// (promise 6): settings and policies are as they were, members that were stopped run again. The
// settings come first: no member and no host that does not answer keeps them from being put back.
#include <algorithm>
#include <utility>

#include "common/base/printed_commands.h"
#include "controller/rollout/control.h"
#include "controller/rollout/engine.h"
#include "controller/rollout/health/started_node.h"
#include "controller/rollout/hooks/hooks.h"
#include "controller/rollout/phases/cleanup.h"
#include "controller/rollout/phases/snapshotting.h"
#include "controller/rollout/phases/starting.h"
#include "controller/rollout/returning/return_to_service.h"
#include "controller/rollout/rollback/unmoved_data.h"
#include "controller/rollout/service/serving.h"

namespace drover::rollout {
namespace {

// An operator's pause or abort waits no longer for an agent, counted from its disconnection.
constexpr Millis kAgentPatience{30'000};
constexpr Millis kRejoinWait{3'000};
constexpr Millis kDownPatience{20'000};
// An operator's pause has seconds for the cleanup, which may take several requests.
constexpr Millis kRetryDelayBeforePause{500};

// The rollout's own operations start other services, which no cleanup depends on.
bool CanBeCanceled(const Outstanding& o) {
  const auto* start = std::get_if<StartOperation>(&o.action);
  return start != nullptr && (IsCancelable(start->order.verb) || o.member == kOwnSlot);
}

// What changes the world is awaited, as its effect could else land after it was undone: verbs, and
// calls that change the cluster. What only looks or waits is forgotten, and so is a flush.
bool MustEnd(const Outstanding& o) {
  return (std::holds_alternative<StartOperation>(o.action) && !CanBeCanceled(o)) ||
         std::holds_alternative<PutSettings>(o.action) ||
         std::holds_alternative<AddVotingExclusion>(o.action) ||
         std::holds_alternative<ClearVotingExclusions>(o.action) ||
         std::holds_alternative<StopPolicies>(o.action) ||
         std::holds_alternative<StartPolicies>(o.action) ||
         std::holds_alternative<RegisterRepository>(o.action) ||
         std::holds_alternative<RestoreSnapshot>(o.action) ||
         std::holds_alternative<TakeSnapshot>(o.action) ||
         std::holds_alternative<DeleteSnapshot>(o.action);
}

// A verb of a member runs, or is still to be ordered.
bool AnyStarting(const Engine& e) {
  for (int i = 0; i < e.slots(); ++i) {
    if (e.Busy(i) || (!e.IsCompanion(i) && StartsAgain(e, e.member(i)))) return true;
  }
  return false;
}

// An abort keeps the container that the rollout has created, and that may never join.
std::string AdviceOnLateNodes(const Engine& e) {
  std::string advice;
  for (int i = 0; i < e.members() && !e.plan().ChangesImages(); ++i) {
    const MemberState& m = e.member(i);
    const bool is_late = m.cells[static_cast<size_t>(Cell::kUp)].started_at < e.now() - kUsualBoot;
    if (!m.restoring.awaited || !m.node.renewed() || !is_late) continue;
    advice += "; " + e.planned(i).name +
              " keeps its new container, so if an edit keeps it out, correct that and recreate " +
              e.planned(i).service + " with Compose on " + e.planned(i).host;
  }
  return advice;
}

void AwaitMembers(Engine& e) {
  if (e.plan().OfService()) return AwaitServingAgain(e);
  std::string names, fault;
  for (int i = 0; i < e.members(); ++i) {
    if (!e.member(i).restoring.awaited) continue;
    names += (names.empty() ? "" : ", ") + e.planned(i).name;
    if (fault.empty() && !e.member(i).join_fault.empty())
      fault = " (from the log of " + e.planned(i).name + ": " + e.member(i).join_fault + ")";
  }
  HealthCondition condition;
  condition.nodes = e.r().NodeCount();
  for (const MemberState& m : e.r().members) {
    if (m.node.stopped() && !m.restoring.awaited) --*condition.nodes;
  }
  e.WaitFor(kOwnSlot, names + fault + " in the cluster again" + AdviceOnLateNodes(e), OverdueAt(e),
            {WaitKind::kNodeRejoins});
  e.Do(kOwnSlot, "rejoin", AwaitHealth{condition, kRejoinWait, {}});
}

// Then a request would get no answer, and the pause would have to wait until it has expired.
bool StartsWholeClusterAgain(const Engine& e) {
  if (HasReturned(e.r()) && (e.plan().StopsAll() || e.r().NodeCount() == 1)) return true;
  for (int i = 0; i < e.members(); ++i) {
    const MemberState& m = e.member(i);
    if (!m.node.stopped() || m.step <= MemberStep::kLeft || e.Lost(e.planned(i).host)) return false;
  }
  return e.plan().StopsAll() && IsPausing(e.r());
}

// Settings are recorded before the first change of anything.
bool WasTouched(const Rollout& rollout) {
  return !rollout.cleanup.settings().empty() || (rollout.plan->undo && rollout.snapshot_done);
}

void End(Engine& e) {
  e.r().restoring.restore_since.reset();
  // The last hold was released on the way to the pause.
  if (e.r().after_restore == Phase::kPaused && e.r().holds.empty()) return Resume(e);
  for (int i = 0; i < e.members() && e.plan().request.repair && !IsPausing(e.r()); ++i) {
    if (e.member(i).node.stopped())
      e.r().outcome.push_back(e.planned(i).name + " on " + e.planned(i).host +
                              " was not seen in the cluster again");
  }
  e.Enter(e.r().after_restore);
  if (e.r().phase == Phase::kPaused) AwaitOperator(e);
}

// Shortly after the next time at which a node is given up.
std::optional<Time> NextOverdue(const Engine& e) {
  std::optional<Time> next;
  for (int i = 0; i < e.slots(); ++i) {
    const Time at = e.Busy(i) ? OverdueAt(e, i) : OverdueAt(e);
    if (e.now() <= at) next = std::min(next.value_or(at), at);
  }
  return next ? std::optional(*next + Millis(1'000)) : std::nullopt;
}

// Not before it is known whether a snapshot has begun: an abort would have to delete it.
std::optional<Time> WhenPauseStopsWaiting(const Engine& e) {
  const bool begins_snapshot = std::ranges::any_of(e.r().outstanding, [](const Outstanding& o) {
    return std::holds_alternative<TakeSnapshot>(o.action);
  });
  return begins_snapshot || e.r().holds.empty() ? std::nullopt : e.r().restoring.pause_by;
}

// PAUSED keeps trying the cleanup.
void PauseWithoutCluster(Engine& e) {
  OwesWhatIsUnsure(e);
  LeaveWhatCanBeLeft(e);
  AddRestartResults(e, &e.r().outcome);
  End(e);
}

// The cluster takes nothing back, or does not say so. On the way to a pause that has a limit; an
// end is not reached before everything is as it was.
void OnRefused(Engine& e, const std::string& error) {
  const bool pauses = e.r().after_restore == Phase::kPaused;
  // A cluster that this rollout took down answers nobody.
  const bool down = e.plan().StopsAll() || !SoleManagerDown(e).empty();
  const Millis patience =
      down ? std::min(kDownPatience, e.rules().recover_stall) : e.rules().recover_stall;
  const bool stalled = e.Stalled(patience);
  if (pauses && stalled && !AnyStarting(e)) {
    for (int i = 0; i < e.members(); ++i) {
      if (!e.member(i).restoring.awaited) continue;
      GiveUpOn(e, i, "was started again; the cluster does not say whether it has joined");
    }
    AddRestartResults(e, &e.r().outcome);
    e.Drop(kClockSlot);
    End(e);
    return TryDebtLater(e);
  }
  std::optional<Time> until;
  if (pauses) until = *e.r().progress_at + patience;
  e.WaitFor(kOwnSlot, "the cluster: " + error + SoleManagerDown(e), until, {WaitKind::kCleanup});
  e.RetryLater(kOwnSlot, e.r().restoring.pause_by ? kRetryDelayBeforePause : kRetryDelay);
}

}  // namespace

Time OverdueAt(const Engine& e) { return *e.r().restoring.restore_since + e.rules().join_timeout; }

Time OverdueAt(const Engine& e, int i) {
  // A drained host is expected to be away.
  if (!e.Lost(e.planned(i).host) || e.plan().request.drain) return OverdueAt(e);
  const bool was_asked =
      e.r().after_restore == Phase::kAborted || HasHold(e.r(), PauseCause::kOperator);
  const Millis limit = e.rules().join_timeout;
  return std::min(OverdueAt(e),
                  e.ProgressSince(i) + (was_asked ? std::min(limit, kAgentPatience) : limit));
}

void LeaveWhatCanBeLeft(Engine& e) {
  for (const Outstanding& o : e.r().outstanding) {
    if (!CanBeCanceled(o)) continue;
    const OperationOrder& order = std::get<StartOperation>(o.action).order;
    e.Perform(CancelOperation{order.host, order.id});
  }
  std::erase_if(e.r().outstanding, [](const Outstanding& o) { return !MustEnd(o); });
}

std::string SoleManagerDown(const Engine& e) {
  for (int i = 0; i < e.members(); ++i) {
    const MemberState& m = e.r().members[static_cast<size_t>(i)];
    if (!TakesClusterDown(e.plan(), i) || !m.node.stopped() || m.restoring.awaited ||
        StartsAgain(e, m))
      continue;
    const std::string id = e.r().id.str();
    return "; its only cluster manager " + e.planned(i).name + " is down: fix the cause, then " +
           printed::Resume(id) +
           (m.failure && (m.failure->other_data || health::IsFaultOfContainer(m.failure->cause))
                ? ""
                : "; or " + printed::Abort(id) + " starts it as it is");
  }
  return "";
}

void BeginRestore(Engine& e, Phase after, const std::string& reason) {
  OwePoliciesOfLostAnswer(e);
  e.r().after_restore = after;
  e.r().reason = reason;
  if (after != Phase::kPaused) e.r().holds.clear();
  if (after != Phase::kPaused) DropCleanupOfBackups(e);
  e.r().rolling.flushed = false;
  e.r().attempts = 0;
  e.r().outcome.clear();
  e.r().prospects = {};
  if (e.r().phase == Phase::kPaused) e.r().stack.started.clear();
  e.r().restoring = {.restore_since = e.now()};
  for (int i = e.members(); i < e.slots(); ++i) {
    e.member(i).wait.reset();
    e.member(i).attempts = 0;
    e.member(i).restoring.fate.clear();
  }
  for (MemberState& m : e.r().members) {
    m.wait.reset();
    m.attempts = 0;
    m.restoring.fate.clear();
    m.restoring.examined = false;
    m.held = false;
    // An operator may have edited it in a pause, another controller at any time.
    if (m.node.stopped() && e.plan().EditsFiles()) m.node.FileMayHaveChanged();
  }
  LeaveWhatCanBeLeft(e);
  e.Enter(Phase::kRestoring);
}

void AdvanceRestoring(Engine& e) {
  // This wait is short, and a pause that skipped it could leave the settings changed.
  std::optional<Time>& pause_by = e.r().restoring.pause_by;
  if (pause_by && e.r().settle_until && e.r().wait &&
      e.r().wait->ends_when == WaitCondition{WaitKind::kLateRequest}) {
    pause_by = std::max(*pause_by, *e.r().settle_until + kDownPatience);
  }
  StartOnceMore(e);
  bool starting = false;
  for (int i = 0; i < e.slots(); ++i) starting = AdvanceStart(e, i) || starting;
  if (starting || AnyAwaited(e)) {
    e.SetAlarm("overdue", NextOverdue(e));
    // The cluster may answer only once they have joined.
    if (pause_by) pause_by = std::max(*pause_by, e.now() + kRejoinWait + kRetryDelayBeforePause);
  } else if (const std::optional<Time> by = WhenPauseStopsWaiting(e); by && *by <= e.now()) {
    return PauseWithoutCluster(e);
  } else {
    e.SetAlarm("interrupt", by);
  }
  if (e.Busy(kOwnSlot)) return;
  if (StartsWholeClusterAgain(e)) {
    if (starting) return;
    if (AnyAwaited(e)) return AwaitMembers(e);
  }
  if (AdvanceCleanup(e)) return;
  if (e.r().snapshot.started_at && !e.r().snapshot_done && !IsPausing(e.r())) {
    e.Do(kOwnSlot, "delete-snapshot", SnapshotRemoval(e.r()));
  } else if (starting) {
    // Their own waits are shown.
  } else if (AnyAwaited(e)) {
    AwaitMembers(e);
  } else if (AwaitsUndo(e)) {
    // Each is tried once.
  } else if (!e.r().restoring.looked && WasTouched(e.r())) {
    e.WaitFor(kOwnSlot, "the final check of versions and settings", std::nullopt,
              {WaitKind::kObservation});
    ObserveWorld look = ObserveWorld::ForHosts();
    look.with_inventory = e.r().after_restore != Phase::kPaused;
    look.with_way_back = e.r().snapshot_done && !e.plan().snapshot.empty() && !e.plan().undo;
    e.Do(kOwnSlot, "look", look);
  } else {
    End(e);
  }
}

void OnRestoringCallEnded(Engine& e, const Action& action, const CallEnded& ended) {
  const std::string& error = ended.error;
  if (std::holds_alternative<DeleteSnapshot>(action)) {
    // One that failed its trial. After the pause, the cluster says whether it is still there.
    if (!error.empty() && IsPausing(e.r())) return NoteLostAnswer(e);
    for (const std::string& left : ended.names) e.r().outcome.push_back("snapshot: " + left);
    if (!error.empty() && ++e.r().attempts < kMaxAttempts) {
      return e.RetryLater(kOwnSlot, kRetryDelay);
    }
    if (!error.empty()) {
      e.r().outcome.push_back("snapshot: " + e.r().SnapshotName() +
                              " is unfinished and could not be deleted: " + error);
    }
    e.r().attempts = 0;
    return OnSnapshotDeleted(e);
  }
  if (!error.empty()) NoteFailedCleanup(e, action);
  // One that was under way when the rollout left: its error is no reason to wait.
  if (std::holds_alternative<StopPolicies>(action)) return;
  if (std::holds_alternative<AddVotingExclusion>(action)) return;
  // Asked for again where it goes on.
  if (std::holds_alternative<RegisterRepository>(action)) return;
  if (std::holds_alternative<RestoreSnapshot>(action)) return;
  // The next request removes the cause, and the cluster may answer only briefly. So only a refusal
  // that comes twice in a row is followed by a delay.
  const std::string refusal = !error.empty() && e.r().clear_archived ? "archived" : "";
  if (std::exchange(e.r().progress_mark, refusal) != refusal && !refusal.empty()) return;
  if (!error.empty()) return OnRefused(e, error);
  e.r().progress_at.reset();
  e.r().wait.reset();
}

// The snapshot was being begun: now it is known whether it was, and what is there is deleted.
void OnRestoringSnapshot(Engine& e, const Outstanding& action) { e.Take(action.id); }

void OnRestoringHealth(Engine& e, const HealthSeen&) { e.Do(kOwnSlot, "nodes", ReadNodes{}); }

}  // namespace drover::rollout
