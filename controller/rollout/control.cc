#include "controller/rollout/control.h"

#include <algorithm>

#include "common/base/printed_commands.h"
#include "controller/rollout/drain/drain_peers.h"
#include "controller/rollout/drain/draining.h"
#include "controller/rollout/engine.h"
#include "controller/rollout/full_restart/full_stop.h"
#include "controller/rollout/gate/opening.h"
#include "controller/rollout/gate/recheck.h"
#include "controller/rollout/health/retrying.h"
#include "controller/rollout/hooks/hook_undo.h"
#include "controller/rollout/hooks/hooks.h"
#include "controller/rollout/phases/closing.h"
#include "controller/rollout/returning/return_to_service.h"
#include "controller/rollout/rollback/newer_data.h"
#include "controller/rollout/trial/trial_starts.h"

namespace drover::rollout {
namespace {

// The slot of a member or companion.
int Find(const Rollout& rollout, const std::string& name) {
  int slot = 0;
  for (const auto* list : {&rollout.plan->members, &rollout.plan->companions}) {
    for (const PlannedMember& one : *list) {
      if (one.name == name) return slot;
      ++slot;
    }
  }
  return -1;
}

// Members go on from what the world shows: a batch that was left starts over at its gate, where a
// member that is down, or runs the new version already, is seen.
void PrepareResume(Engine& e) {
  bool failed = false;
  for (int i = 0; i < e.slots(); ++i) {
    failed = failed || e.member(i).failure.has_value();
    e.member(i).attempts = 0;
  }
  if (failed) PullAgain(e);
  if (HoldsNodes(e.r())) return ReleaseDrain(e);
  RetryUnhealthyNodes(e);
  for (int i : e.Batch()) {
    e.member(i).failure.reset();
    e.member(i).late_stops = 0;
    e.EnterStep(i, MemberStep::kPending);
  }
  for (int i = e.members(); i < e.slots(); ++i) {
    if (e.r().batch < e.plan().batches || e.member(i).step == MemberStep::kDone) continue;
    ResumeCompanion(e, i);
  }
  TakeRetriesFirst(e);
  e.r().rolling.rerouted = false;
  e.r().rolling.observed_at.reset();
  e.r().rolling.window_opens.reset();
}

// What RESTORING has begun to put back comes to its end; what it waits for does not.
void LeaveRestoring(Engine& e) {
  if (e.r().phase != Phase::kRestoring) return;
  LeaveWhatCanBeLeft(e);
  e.r().restoring.restore_since.reset();
  for (MemberState& m : e.r().members) {
    // One that was started runs, whether it is in the cluster yet or not: it stops at its gate.
    if (m.restoring.awaited) m.node.FoundRunning();
    m.restoring.awaited = false;
  }
}

Status CanSkip(const Rollout& rollout, const std::string& name) {
  const int i = Find(rollout, name);
  std::string names;
  for (const PlannedMember& member : rollout.plan->members) names += " " + member.name;
  for (const PlannedMember& companion : rollout.plan->companions) names += " " + companion.name;
  if (i < 0) {
    return InvalidArgument("the rollout has no node '" + name + "'; there are:" + names);
  }
  if (const size_t k = static_cast<size_t>(i); k >= rollout.members.size()) {
    const MemberState& companion = rollout.companions[k - rollout.members.size()];
    if (companion.failure && !companion.skipped) return OkStatus();
    return FailedPrecondition(name + " cannot be skipped: it has not failed");
  }
  const MemberState& m = rollout.members[static_cast<size_t>(i)];
  const PlannedMember& node = rollout.plan->members[static_cast<size_t>(i)];
  if (m.closed && !m.failure && m.step >= MemberStep::kJoined && !LacksAgent(rollout, node)) {
    return FailedPrecondition(name +
                              " cannot be skipped: it would stay closed to clients. To open it: " +
                              printed::Resume(rollout.id.str()));
  }
  if (rollout.resume_phase == Phase::kRolling && !m.skipped && m.step != MemberStep::kDone &&
      (m.failure || node.batch == rollout.batch)) {
    return OkStatus();
  }
  return FailedPrecondition(name + " cannot be skipped: it is not in the current batch");
}

// Only a rule and a point of no return wait for an approval: a failure takes an operator, and so
// does what a person has stopped.
Status CanAnswer(const Rollout& rollout) {
  const PauseCause cause = PauseCauseOf(rollout);
  if (AwaitsApproval(rollout)) return OkStatus();
  const std::string why = cause == PauseCause::kOperator  ? "was paused by a person"
                          : cause == PauseCause::kFailure ? "is paused by a failure"
                                                          : "is " + Name(rollout.phase);
  return FailedPrecondition("rollout " + rollout.id.str() + " " + why +
                            " and waits for no approval: drover rollout show " + rollout.id.str());
}

void SayAsked(Engine& e, const Asked& asked) {
  std::string text = asked.by + (asked.request == Request::kHandOver
                                     ? " started another rollout, which ends this one"
                                     : " asked to " + Name(asked.request));
  std::map<std::string, std::string> fields = {{"by", asked.by}, {"reason", asked.reason}};
  if (!asked.approved_by.empty()) {
    const std::string verb = asked.request == Request::kDeny ? "denied" : "approved";
    text += ", " + verb + " by " + asked.approved_by;
    fields[verb + "_by"] = asked.approved_by;
  }
  if (!asked.campaign.empty()) {
    text += " (campaign " + asked.campaign + ")";
    fields["campaign"] = asked.campaign;
  }
  e.Say("operator." + Name(asked.request), text, kOwnSlot, std::move(fields));
}

// RESTORING with no verb under way: what it still owes, a rollback puts back.
bool WaitsForTheClusterAlone(const Rollout& rollout) {
  if (rollout.phase != Phase::kRestoring) return false;
  for (const Outstanding& o : rollout.outstanding) {
    if (std::holds_alternative<StartOperation>(o.action) && o.member != kHookSlot) return false;
  }
  return true;
}

// No client has reached them, so a revert loses nothing.
bool OnlyFillsClosedNodes(const Rollout& rollout) {
  const auto has_started = [](const MemberState& m) {
    return m.step == MemberStep::kJoined || m.step == MemberStep::kThaw;
  };
  return rollout.writes.KeepsNodesClosed() && !rollout.writes.was_opened() &&
         std::ranges::all_of(rollout.members, has_started);
}

// On its way to a pause, and all that is left is to wait for a member that is down, or for the
// cluster that is silent without it.
bool WaitsForWhoIsDown(const Rollout& rollout) {
  if (rollout.after_restore != Phase::kPaused || !WaitsForTheClusterAlone(rollout)) return false;
  return std::any_of(rollout.members.begin(), rollout.members.end(),
                     [](const MemberState& m) { return m.node.stopped(); });
}

// An abort ends only when the cluster has taken its settings back.
Status CheckClusterCanReturn(const Rollout& rollout) {
  const Plan& plan = *rollout.plan;
  if (rollout.phase != Phase::kPaused || plan.StopsAll() || plan.undo || !plan.ChangesVersion())
    return OkStatus();
  for (size_t i = 0; i < rollout.members.size(); ++i) {
    const MemberState& node = rollout.members[i];
    if (!TakesClusterDown(plan, static_cast<int>(i)) || !node.node.stopped() ||
        !node.NewImageRan() || !node.failure || !health::IsFaultOfContainer(node.failure->cause))
      continue;
    return FailedPrecondition(
        "its only cluster manager " + plan.members[i].name +
        " has failed, so an abort would wait for it without end. After a fix: " +
        printed::Resume(rollout.id.str()) +
        "; or roll back: " + printed::RollbackOf(rollout.id.str()));
  }
  return OkStatus();
}

Status CanPause(const Rollout& rollout, const Asked& asked) {
  const bool rests = rollout.phase == Phase::kPaused || IsPausing(rollout);
  const bool needs_resume =
      HasHold(rollout, PauseCause::kOperator) || HasHold(rollout, PauseCause::kFailure);
  if (rests ? !asked.campaign.empty() || !needs_resume : rollout.phase != Phase::kRestoring)
    return OkStatus();
  return FailedPrecondition("rollout " + rollout.id.str() + " is " + Name(rollout.phase) +
                            " already");
}

// A resume or an approval.
Status CanRelease(const Rollout& rollout, const Asked& asked) {
  const std::string id = rollout.id.str();
  const bool releases = std::ranges::any_of(
      rollout.holds, [&](const Hold& hold) { return Releases(asked, rollout, hold); });
  if (asked.only_failure && !releases)
    return FailedPrecondition("rollout " + id + " has no failure to retry");
  if (!asked.campaign.empty() && asked.request == Request::kResume && !asked.only_failure) {
    if (releases) return OkStatus();
    return FailedPrecondition("campaign " + asked.campaign + " has not paused rollout " + id);
  }
  const bool withdraws = asked.request == Request::kResume && asked.skip.empty() &&
                         PauseAsked(rollout) && HasHold(rollout, PauseCause::kOperator);
  if (withdraws) return OkStatus();
  if (rollout.phase != Phase::kPaused && !WaitsForWhoIsDown(rollout)) {
    if (!rollout.holds.empty() && (rollout.phase != Phase::kRestoring || IsPausing(rollout))) {
      return FailedPrecondition("rollout " + id + " is about to pause; repeat this command when " +
                                "it has. To wait for that: drover rollout watch " + id);
    }
    return FailedPrecondition("rollout " + id + " is " + Name(rollout.phase) +
                              ", not paused; see drover rollout watch " + id);
  }
  if (asked.only_answers) return CanAnswer(rollout);
  DROVER_RETURN_IF_ERROR(CheckRestoredData(rollout));
  // Somebody may still be working on the host.
  if (HoldsNodes(rollout)) {
    const std::string& host = DrainOf(rollout)->host;
    return FailedPrecondition("rollout " + id + " keeps the nodes on " + host +
                              " down; when the host is ready, run drover host undrain " + host);
  }
  if (const Hold* hold = FindHold(rollout, PauseCause::kCampaign); hold != nullptr && !releases) {
    return FailedPrecondition("rollout " + id + " is paused by its campaign; to continue, run " +
                              printed::Resume(hold->campaign));
  }
  return asked.skip.empty() ? OkStatus() : CanSkip(rollout, asked.skip);
}

void ShowHolds(Engine& e) {
  if (e.r().phase == Phase::kPaused || IsPausing(e.r())) e.r().reason = DescribeHolds(e.r());
  if (e.r().phase == Phase::kPaused) AwaitOperator(e);
}

void AddHold(Engine& e, const Asked& asked) {
  const bool own = asked.campaign.empty();
  const PauseCause cause = own ? PauseCause::kOperator : PauseCause::kCampaign;
  std::erase_if(e.r().holds, [cause](const Hold& hold) { return hold.cause == cause; });
  e.r().holds.push_back(
      {cause, asked.campaign, asked.by, "",
       own ? "an operator asked for it" + (asked.reason.empty() ? "" : ": " + asked.reason)
           : "paused by campaign " + asked.campaign});
  // These waits sleep for long, and a hold takes effect once nothing is outstanding.
  if (WaitsFor(e.r().wait, WaitKind::kWindow) || WaitsFor(e.r().wait, WaitKind::kGate)) {
    std::erase_if(e.r().outstanding, [](const Outstanding& o) {
      return o.member == kOwnSlot && std::holds_alternative<SetTimer>(o.action);
    });
  }
  ShowHolds(e);
}

void ReleaseHolds(Engine& e, const Asked& asked) {
  const bool had_failed = HasHold(e.r(), PauseCause::kFailure);
  std::vector<Hold> left = e.r().holds;
  std::erase_if(left, [&](const Hold& hold) { return Releases(asked, e.r(), hold); });
  e.r().holds = std::move(left);
  if (const int i = Find(e.r(), asked.skip); i >= 0) {
    e.member(i).skipped = true;
    e.Say("member.skipped", asked.skip + " is left as it is; the rollout continues without it", i);
  }
  // A failed batch is retried also in a paused campaign, whose hold then stops the next batch.
  const bool retries = had_failed && !HasHold(e.r(), PauseCause::kFailure);
  const bool rests = e.r().phase == Phase::kPaused || WaitsForWhoIsDown(e.r());
  return rests && (retries || e.r().holds.empty()) ? Resume(e) : ShowHolds(e);
}

}  // namespace

bool LacksAgent(const Rollout& rollout, const PlannedMember& node) {
  return !HasEnded(rollout.phase) && std::ranges::count(rollout.lost_hosts, node.host) > 0;
}

void Resume(Engine& e) {
  LeaveRestoring(e);
  e.r().reason.clear();
  e.r().outcome.clear();
  e.r().summary = {};
  if (e.r().resume_phase == Phase::kRolling && ResumeReturn(e) == Flow::kProceed) PrepareResume(e);
  ForgetTrials(e);
  e.r().stack = {};
  if (!e.r().snapshot_done && e.r().snapshot.started_at) e.r().snapshot.progress_at = e.now();
  // The new version may have run more than once by the end.
  if (MixesVersions(e)) e.r().backups.CountClosed();
  RequireRecheck(e);
  e.Enter(e.r().resume_phase);
}

bool Ends(const PlanRequest& request, const Rollout& open) {
  const Plan& plan = *open.plan;
  if (plan.spec.name != request.cluster) return false;
  if (request.takeover && request.takeover->rollout == open.id.str()) return true;
  // A rollback ends the upgrade, earlier attempts to undo it, and a repair.
  return request.kind == Kind::kRollback &&
         (open.id.str() == request.undoes || (plan.undo && plan.undo->rollout == request.undoes) ||
          plan.request.repair);
}

bool IsPausing(const Rollout& rollout) {
  return rollout.phase == Phase::kRestoring && rollout.after_restore == Phase::kPaused;
}

bool MustGoOnOrBack(const Rollout& rollout) { return !StandsBetween(rollout).empty(); }

std::string Name(Request request) {
  switch (request) {
    case Request::kStart:
      return "start";
    case Request::kPause:
      return "pause";
    case Request::kResume:
      return "resume";
    case Request::kAbort:
      return "abort";
    case Request::kApprove:
      return "approve";
    case Request::kHandOver:
      return "hand over";
    case Request::kClose:
      return "close";
    case Request::kDeny:
      return "deny";
    case Request::kWaiveUndo:
      return "waive";
    case Request::kUndrain:
      return "undrain";
  }
  return "unknown";
}

Status CanAsk(const Rollout& rollout, const Asked& asked) {
  const Request request = asked.request;
  const std::string state = Name(rollout.phase);
  const std::string id = rollout.id.str();
  if (HasEnded(rollout.phase) && request != Request::kWaiveUndo) {
    return FailedPrecondition("rollout " + id + " has ended as " + state + "; it cannot " +
                              Name(request) + " any more");
  }
  const bool paused = rollout.phase == Phase::kPaused;
  switch (request) {
    case Request::kStart:
      if (rollout.phase == Phase::kPlanned) return OkStatus();
      return FailedPrecondition("rollout " + id + " has started already and is " + state);
    case Request::kPause:
      return CanPause(rollout, asked);
    case Request::kResume:
    case Request::kApprove:
      return CanRelease(rollout, asked);
    case Request::kDeny:
      return CanAnswer(rollout);
    case Request::kAbort:
      if (rollout.phase == Phase::kRestoring && rollout.after_restore != Phase::kPaused) {
        return FailedPrecondition("rollout " + id + " is on its way to " +
                                  Name(rollout.after_restore) + " already; drover rollout show " +
                                  id + " says what it waits for");
      }
      // Where the cluster is down, what it has taken over would keep it from its end.
      if (rollout.plan->undo && rollout.phase == Phase::kChecking) {
        return FailedPrecondition("rollout " + id + " is still running its preflight checks; " +
                                  printed::Pause(id) + " stops it after them");
      }
      if (const std::string why = StandsBetween(rollout); !why.empty()) {
        DROVER_RETURN_IF_ERROR(CheckRestoredData(rollout));
        return FailedPrecondition(why);
      }
      return CheckClusterCanReturn(rollout);
    case Request::kHandOver:
      if (paused || WaitsForTheClusterAlone(rollout) || OnlyFillsClosedNodes(rollout))
        return OkStatus();
      return FailedPrecondition("rollout " + id + " is " + state + ", not paused");
    case Request::kWaiveUndo:
      return CanWaiveUndo(rollout, asked);
    case Request::kClose:
      return OkStatus();
    case Request::kUndrain:
      if (DrainOf(rollout) != nullptr) return OkStatus();
      return FailedPrecondition("rollout " + id + " drains no host");
  }
  return Internal("unknown request");
}

Status CanAsk(const Rollout& rollout, Request request) {
  return CanAsk(rollout, Asked{request, "", ""});
}

void OnAsked(Engine& e, const Asked& asked) {
  if (const Status status = CanAsk(e.r(), asked); !status.ok()) {
    return e.Say("operator.ignored", Message(status), kOwnSlot, {{"by", asked.by}});
  }
  SayAsked(e, asked);
  switch (asked.request) {
    case Request::kStart:
      e.r().started_at = e.now();
      e.r().started_by = asked.by;
      return e.Enter(Phase::kChecking);
    case Request::kPause:
      return AddHold(e, asked);
    case Request::kUndrain:
      return Undrain(e, asked.by);
    case Request::kDeny:
      for (Hold& hold : e.r().holds) {
        if (hold.NeedsApproval())
          hold.denied_by = asked.approved_by.empty() ? asked.by : asked.approved_by;
      }
      return ShowHolds(e);
    case Request::kResume:
    case Request::kApprove:
      if (asked.outside_window) PassWindows(e, asked);
      return ReleaseHolds(e, asked);
    case Request::kAbort: {
      const std::string reason =
          "aborted by " + asked.by + (asked.reason.empty() ? "" : ": " + asked.reason);
      return BeginRestore(e, Phase::kAborted, reason);
    }
    case Request::kWaiveUndo:
      return WaiveUndo(e, asked);
    case Request::kHandOver:
      // Members stay as they are, and what is owed is put back by the rollback.
      e.r().reason = asked.reason;
      return e.Enter(Phase::kAborted);
    case Request::kClose:
      e.r().reason = "closed by " + asked.by + (asked.reason.empty() ? "" : ": " + asked.reason);
      e.r().outcome = CleanupLeft(e.r());
      e.r().stack.problems = ProblemsLeft(e.r());
      LeaveWhatCanBeLeft(e);
      return e.Enter(Phase::kAborted);
  }
}

}  // namespace drover::rollout
