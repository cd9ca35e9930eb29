// ROLLING: what each member of a batch does by itself: stop, left, image, up, joined
// (opensearch.md M1 steps 10–14).
#include <algorithm>

#include "controller/model/ism_index.h"
#include "controller/rollout/drain/draining.h"
#include "controller/rollout/engine.h"
#include "controller/rollout/node/container_requests.h"
#include "controller/rollout/node/failing.h"
#include "controller/rollout/node/kept.h"
#include "controller/rollout/node/volumes.h"
#include "controller/rollout/planning/services.h"
#include "controller/rollout/polling.h"
#include "controller/rollout/repair/repair_steps.h"
#include "controller/rollout/repair/restored_backup.h"
#include "controller/rollout/returning/saving.h"
#include "controller/rollout/rollback/unmoved_data.h"
#include "controller/rollout/writes/closed_start.h"

namespace drover::rollout {
namespace {

constexpr int kMaxReturns = 5;
constexpr Millis kEngineRetry{5'000};
constexpr Millis kEditLimit{120'000};
constexpr Millis kUpLimit{300'000};
constexpr Millis kLeaveLimit{60'000};

std::vector<std::string> BatchNames(const Engine& e) {
  std::vector<std::string> names;
  for (int i : e.Batch()) names.push_back(e.planned(i).name);
  return names;
}

// An Engine that is down comes back: the verb is ordered again for as long as a member may take to
// join, by the clock and not by tries.
bool AwaitsEngine(Engine& e, int i, const OperationEnd& end) {
  if (end.error != OperationErrorCode::kEngineDown) return false;
  if (e.Expired(i, e.rules().join_timeout)) return false;
  RetryWhileEngineIsDown(e, i, end.message, e.ProgressSince(i) + e.rules().join_timeout);
  return true;
}

// Whether nobody tells that the member has left: without its only cluster manager a cluster does
// not, and a service has none.
bool NobodySays(const Engine& e, int i) {
  return e.plan().OfService() || TakesClusterDown(e.plan(), i);
}

// The others of its batch go on without it.
void GoBackToGate(Engine& e, int i) {
  e.EndCell(i, Cell::kStop);
  e.EnterStep(i, MemberStep::kPending);
  for (int other : e.Batch()) {
    if (e.member(other).step != MemberStep::kPending) e.member(i).held = true;
  }
}

// A stop that did not happen may not simply be ordered again: the look at the cluster that allowed
// it is old by now. The member goes back to its gate.
bool ReturnsToGate(Engine& e, int i, const OperationEnd& end) {
  const bool down = end.error == OperationErrorCode::kEngineDown;
  MemberState& m = e.member(i);
  const auto limit =
      down ? std::max<int64_t>(kMaxReturns, e.rules().join_timeout / kEngineRetry) : kMaxReturns;
  if ((!down && !IsPassing(end)) || ++m.late_stops > limit) return false;
  // An Engine may still carry out what an agent that was interrupted had begun.
  if (end.error == OperationErrorCode::kDeadlinePassed) m.node.StopRefused();
  e.Say("member.late",
        e.planned(i).name + " was not stopped: " + end.message + "; the stop gate is checked again",
        i);
  GoBackToGate(e, i);
  if (down) {
    RetryWhileEngineIsDown(e, i, end.message, e.now() + kEngineRetry * (limit - m.late_stops),
                           kEngineRetry);
  }
  return true;
}

void AwaitNodes(Engine& e, int i, int nodes, const std::string& step) {
  HealthCondition condition;
  condition.nodes = nodes;
  // Where all are down, who answers is one that has just come up.
  e.Do(i, step,
       AwaitHealth{condition, JoinInterval(e),
                   e.plan().StopsAll() ? std::vector<std::string>{} : BatchNames(e)});
}

void OnLeftNodes(Engine& e, int i, const NodesSeen& seen) {
  const bool gone = seen.error.empty() && NodeOf(e, i, seen.nodes) == nullptr;
  // It may be the only one that answered: then its host says that it is down.
  if (!gone && seen.error.empty() && !e.Expired(i, kLeaveLimit)) {
    if (e.member(i).attempts > 0) {
      e.member(i).attempts = 0;
      return e.RetryLater(i, kAskRetry);
    }
    return AwaitNodes(e, i, e.NodesWithout(e.Batch()), "left");
  }
  if (gone) return e.EnterStep(i, StepAfterStop(e, i));
  ReadLastReport(e, i, "lingers");
}

void OrderUp(Engine& e, int i) {
  MemberState& m = e.member(i);
  const bool or_former = MayServeAgain(e, i);
  e.StartCell(i, Cell::kUp);
  m.node.StartOrdered(e.plan().ChangesImages() && KeepsData(e.plan(), e.planned(i)));
  m.crashed = m.watch.needs_restart = false;
  e.r().rollback.clear();  // what was seen before no longer holds
  e.r().prospects = {};
  // The same container, so that no edit of its file comes in.
  if (const bool is_planned = StartsPlannedContainer(e, i);
      is_planned || e.plan().request.KeepsContainers()) {
    const std::string container = is_planned ? e.planned(i).container : m.node.former();
    e.Order(i, "up", UpService{e.planned(i).service, false, KeptOf(e, i, true), false, container},
            kUpLimit);
    return;
  }
  // Without a new image Compose keeps a container whose configuration it holds for the same.
  const bool recreate =
      e.plan().request.repair ? e.planned(i).recreates : !e.plan().ChangesVersion();
  const bool shares = SharesRepositories(e.r());
  const bool closed = shares || StartsClosed(e.r());
  const bool without_jobs =
      shares ? e.plan().request.restored->inventory.documents.contains(kIsmIndex) : closed;
  m.closed = m.closed || closed;
  // What it makes anew must not have been started by somebody else since the gate.
  e.Order(i, "up",
          UpService{e.planned(i).service, recreate, KeptOf(e, i, true), or_former, "",
                    BackupToCheckAtStart(e, i), closed, without_jobs,
                    closed && !shares ? BootstrapSettings(e, i) : SettingTexts()},
          kUpLimit, recreate ? std::optional<Millis>(kGateHolds) : std::nullopt);
}

// Whether the cluster is asked once more before a restart's UP, which would recreate a node that
// serves again. It counts each time.
bool ChecksAgainIfDown(Engine& e, int i) {
  return !e.plan().ChangesVersion() && !e.plan().StopsAll() && !NobodySays(e, i) &&
         ++e.member(i).late_stops <= kMaxAttempts;
}

// An old result may come from the agent's journal.
void EnterIfStillDown(Engine& e, int i, MemberStep next, const OperationEnd& end) {
  const bool may_serve = e.now() - end.ended_at > kGateHolds && ChecksAgainIfDown(e, i);
  e.EnterStep(i, may_serve ? MemberStep::kLeft : next);
}

void OnDone(Engine& e, int i, const OperationOrder& order, const OperationEnd& end) {
  const Verb& verb = order.verb;
  MemberState& m = e.member(i);
  if (std::holds_alternative<StopService>(verb)) {
    m.unclean_stop = end.killed;
    m.node.FormerIdentified(end.container_id);
    e.EndCell(i, Cell::kStop);
    if (!end.passed_on.empty()) {
      e.Say("member.signal", e.planned(i).name + ": " + end.passed_on, i);
    }
    if (end.killed) {
      e.Say("member.unclean", e.planned(i).name + " did not stop by itself and was killed", i,
            {{"exit_code", std::to_string(end.exit_code)}});
    }
    // Of a full stop the hosts do.
    const bool nobody_says = NobodySays(e, i) && !e.plan().StopsAll();
    e.EnterStep(i, nobody_says ? StepAfterStop(e, i) : MemberStep::kLeft);
  } else if (std::holds_alternative<RestoreVolume>(verb) ||
             std::holds_alternative<SetAsideVolume>(verb)) {
    OnVolumeChanged(e, i, end);
    e.EnterStep(i, StepBeforeUp(e));
  } else if (std::holds_alternative<CopyVolume>(verb)) {
    IsReturnBackup(verb) ? OnReturnBackupEnded(e, i, end) : OnCopied(e, i, end);
    if (OwesReturnBackup(e, i)) return;
    EnterIfStillDown(e, i, StepBeforeUp(e), end);
  } else if (std::holds_alternative<SetImage>(verb)) {
    OnImageSet(e, i, order.id, end);
    EnterIfStillDown(e, i, MemberStep::kUp, end);
  } else if (std::holds_alternative<UpService>(verb)) {
    m.node.StartConfirmed();
    e.plan().request.backup_only ? m.node.Restarted() : m.node.Recreated();
    m.container = end.container_id;
    SayFollowed(e, i, end);
    e.EndCell(i, Cell::kUp);
    e.EnterStep(i, MemberStep::kJoined);
    PrepareCopy(e);
  }
}

}  // namespace

// Of a member that has stopped, where the cluster lists it or says nothing: it lingers there, or
// somebody else has started it, such as a copy of this controller. What runs is stopped at its gate
// alone.
void LookAtLingering(Engine& e, int i, const ContainerSeen& seen) {
  const PlannedMember& planned = e.planned(i);
  if (!seen.connected) {
    return AwaitAgent(e, i, "to see whether " + planned.name + " has stopped");
  }
  const bool runs = seen.container && seen.container->state == "running";
  if (!e.Expired(i, kLeaveLimit)) {  // no endpoint answers
    if (runs) return e.RetryLater(i, kAskRetry);
    e.Say("member.left", planned.name + ": its container has exited; no endpoint answers meanwhile",
          i);
    return e.EnterStep(i, StepAfterStop(e, i));
  }
  const bool as_wanted = e.plan().ChangesVersion() && seen.container &&
                         seen.container->image == planned.to_image &&
                         !HasOldImage(planned, *seen.container);
  if (!runs || as_wanted) {
    e.Say(
        "member.lingers",
        planned.name + " is still listed by the cluster after " + FormatDuration(kLeaveLimit) +
            (runs ? "; somebody else has started its new container" : "; its container has exited"),
        i);
    return e.EnterStep(i, StepAfterStop(e, i));
  }
  if (++e.member(i).late_stops > kMaxReturns) {
    return FailMember(e, i, "was started again by somebody else each time it had stopped",
                      "container " + seen.container->name + " runs since " +
                          FormatTime(seen.container->started_at));
  }
  e.Say("member.runs",
        planned.name +
            " has stopped and runs again, started by somebody else; the stop gate is checked again",
        i);
  e.member(i).node.FoundRunning();
  GoBackToGate(e, i);
}

void AskWhetherLeft(Engine& e, int i) {
  e.WaitFor(i, e.planned(i).name + " to leave the cluster", e.ProgressSince(i) + kLeaveLimit,
            {WaitKind::kNodeLeaves});
  e.Do(i, "left", ReadNodes{});
}

void AskWhetherJoined(Engine& e, int i) {
  AwaitJoin(e, i);
  AwaitNodes(e, i, e.NodesWithout({}), "join");
}

bool IsPassing(const OperationEnd& end) {
  return end.state == OperationState::kInterrupted ||
         end.error == OperationErrorCode::kDeadlinePassed;
}

bool RetriesOperation(Engine& e, int i, const OperationEnd& end) {
  const bool may_pass = IsPassing(end) || end.error == OperationErrorCode::kEngineDown;
  if (!may_pass || ++e.member(i).attempts >= kMaxAttempts) return false;
  e.RetryLater(i, kRetryDelay);
  return true;
}

void AwaitAgent(Engine& e, int i, const std::string& what_for) {
  e.WaitFor(i, "the agent of " + e.planned(i).host + ", " + what_for, std::nullopt,
            {WaitKind::kAgentConnects, e.planned(i).host});
  e.RetryLater(i, kRetryDelay);
}

void AdvanceMember(Engine& e, int i) {
  if (e.Busy(i) || !e.steps().may_begin(e, i)) return;
  MemberState& m = e.member(i);
  const PlannedMember& planned = e.planned(i);
  switch (m.step) {
    case MemberStep::kStop:
      e.StartCell(i, Cell::kStop);
      if (e.plan().ChangesVersion() && !m.NewImageRan()) m.return_backup.NodeMayHaveRun();
      // Where all go down there is nothing that a late stop could take away.
      OrderStop(e, i, "stop", KeptOf(e, i, true),
                e.plan().StopsAll() ? std::nullopt : std::optional<Millis>(kGateHolds));
      m.node.StopOrdered();
      return;
    case MemberStep::kLeft:
      return e.steps().left.ask(e, i);
    case MemberStep::kCopy:
      e.StartCell(i, Cell::kUp);
      AdvanceVolume(e, i);
      return;
    case MemberStep::kSetImage:
      if (StartsPlannedContainer(e, i)) {
        e.EnterStep(i, MemberStep::kUp);
        return AdvanceMember(e, i);
      }
      e.StartCell(i, Cell::kUp);
      m.node.FoundDown();
      m.node.FileMayHaveChanged();
      e.Order(i, "set-image",
              SetImage{planned.service, planned.to_image, planned.from_image, planned.along},
              kEditLimit);
      return;
    case MemberStep::kUp:
      return m.backup.unchecked_since() ? LookSinceCopy(e, i) : OrderUp(e, i);
    case MemberStep::kJoined:
      e.StartCell(i, Cell::kJoin);
      return e.steps().joined.ask(e, i);
    default:
      return;
  }
}

void OnMemberOperationEnded(Engine& e, int i, const Outstanding& action, const OperationEnd& end) {
  const OperationOrder& order = std::get<StartOperation>(action.action).order;
  const Verb& verb = order.verb;
  if (OnDrainOperationEnded(e, i, verb, end)) return;
  const bool companion = e.IsCompanion(i);
  if (end.state == OperationState::kSucceeded) {
    return companion ? OnCompanionDone(e, i, verb, end) : OnDone(e, i, order, end);
  }
  NoteUnmovedData(e, i, end);
  const bool needs_gate =
      !companion && !e.plan().StopsAll() && std::holds_alternative<StopService>(verb);
  if (needs_gate && ReturnsToGate(e, i, end)) return;
  // It makes a container anew that may run meanwhile, started by somebody else.
  const auto* up = std::get_if<UpService>(&verb);
  if (up != nullptr && up->recreate && end.error == OperationErrorCode::kDeadlinePassed) {
    if (!NobodySays(e, i)) e.EnterStep(i, MemberStep::kLeft);
    return;
  }
  // The same holds for the order that replaces an interrupted one.
  if (up != nullptr && up->recreate && IsPassing(end) && !companion && ChecksAgainIfDown(e, i))
    return e.EnterStep(i, MemberStep::kLeft);
  if (!needs_gate && AwaitsEngine(e, i, end)) return;
  if (!needs_gate && IsPassing(end) && ++e.member(i).attempts < kMaxAttempts) {
    if (end.state == OperationState::kInterrupted) return;  // ordered again at once
    return e.RetryLater(i, kRetryDelay);
  }
  if (IsReturnBackup(verb)) return OnReturnBackupEnded(e, i, end);
  const bool former = up != nullptr && RunsAsBefore(e, i, end);
  const bool serves = former || StillRuns(e, i, verb, end);
  std::string evidence = end.message;
  for (const std::string& line : end.output) evidence += "\n" + line;
  FailMember(e, i,
             (up != nullptr ? "did not start" : OperationInWords(verb) + " failed") + " on " +
                 e.planned(i).host + ": " + end.message +
                 (former ? "; it is running in its previous container again" : ""),
             evidence);
  e.member(i).failure->newer_data = end.error == OperationErrorCode::kNewerData;
  // What its log says is not about this.
  if (serves || end.nothing_moved) e.member(i).failure->aftermath = Aftermath::kSettled;
}

void OnMemberHealth(Engine& e, int i, const HealthSeen& seen) {
  MemberState& m = e.member(i);
  // An answer that came at once would be asked for again at once.
  m.attempts = seen.error.empty() && seen.health.timed_out ? 0 : 1;
  if (m.step == MemberStep::kLeft || m.step == MemberStep::kJoined) {
    e.Do(i, "nodes", ReadNodes{});
  }
}

void OnMemberNodes(Engine& e, int i, const NodesSeen& seen) {
  if (e.member(i).step == MemberStep::kLeft) OnLeftNodes(e, i, seen);
  if (e.member(i).step == MemberStep::kJoined) OnJoinNodes(e, i, seen);
}

void RetryWhileEngineIsDown(Engine& e, int i, const std::string& error, Time until, Millis delay) {
  e.WaitFor(i, "the Docker Engine of " + e.planned(i).host + ": " + error, until,
            {WaitKind::kEngine});
  e.RetryLater(i, delay);
}

void OnMemberContainer(Engine& e, int i, const ContainerSeen& seen) {
  if (e.IsCompanion(i)) return OnCompanionContainer(e, i, seen);
  const MemberStep step = e.member(i).step;
  if (step == MemberStep::kPending || step == MemberStep::kFlush) {
    return OnGateContainer(e, i, seen);
  }
  if (step == MemberStep::kLeft) return e.steps().left.on_container(e, i, seen);
  if (step == MemberStep::kUp) return OnSeenSinceCopy(e, i, seen);
  if (step == MemberStep::kJoined) e.steps().joined.on_container(e, i, seen);
}

void FailMember(Engine& e, int i, const std::string& reason, const std::string& evidence) {
  MemberState& m = e.member(i);
  const PlannedMember& planned = e.planned(i);
  m.failure = MemberFailure{m.step, reason, evidence, {}, Aftermath::kLog};
  for (int cell = 0; cell < kCells; ++cell) e.EndCell(i, static_cast<Cell>(cell), true);
  e.Drop(i);
  e.Say("member.failed", planned.name + " failed: " + reason, i,
        {{"step", Name(m.step)}, {"evidence", evidence}});
  e.EnterStep(i, MemberStep::kFailed);
}

void MarkUpgraded(Engine& e, int i) {
  MemberState& m = e.member(i);
  m.version = e.plan().TargetOf(e.planned(i));
  m.node.Joined(e.plan().ChangesImages());
  m.watch.serving_since = m.watch.silent_since = std::nullopt;
  m.backup.Checked();  // or the other nodes of a full-cluster restart would wait for its check
}

bool TakesClusterDown(const Plan& plan, int i) {
  return !plan.downtime_of.empty() && plan.members[static_cast<size_t>(i)].name == plan.downtime_of;
}

MemberStep StepAfterStop(const Engine& e, int i) {
  if (StopsToHold(e)) return MemberStep::kHeld;
  const bool changes = e.planned(i).volume != VolumeChange::kNone;
  if (changes && e.member(i).aside.empty()) return MemberStep::kCopy;
  if (OwesCopy(e, i) || OwesReturnBackup(e, i)) return MemberStep::kCopy;
  if (e.member(i).closed && !e.member(i).node.file_uncertain()) return MemberStep::kUp;
  return StepBeforeUp(e);
}

MemberStep StepBeforeUp(const Engine& e) {
  return e.plan().EditsFiles() ? MemberStep::kSetImage : MemberStep::kUp;
}

void OnImageSet(Engine& e, int i, const OperationId& id, const OperationEnd& end) {
  MemberState& m = e.member(i);
  m.node.FileWritten();
  // The file named the image already: an earlier SetImage holds the old bytes, or nobody does.
  const bool unchanged = !end.new_sha256.empty() && end.new_sha256 == end.old_sha256;
  if (!unchanged) m.set_image = id;
}

}  // namespace drover::rollout
