#include "controller/rollout/step.h"

#include <algorithm>

#include "common/base/words.h"
#include "controller/rollout/backups/linking.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/engine.h"
#include "controller/rollout/full_restart/inspect_nodes.h"
#include "controller/rollout/gate/majors.h"
#include "controller/rollout/health/watching.h"
#include "controller/rollout/hooks/hooks.h"
#include "controller/rollout/identity.h"
#include "controller/rollout/node/evidence.h"
#include "controller/rollout/node/failing.h"
#include "controller/rollout/node/volumes.h"
#include "controller/rollout/phases/comparing.h"
#include "controller/rollout/phases/downtime.h"
#include "controller/rollout/phases/interrupting.h"
#include "controller/rollout/phases/snapshotting.h"
#include "controller/rollout/phases/stack.h"
#include "controller/rollout/phases/starting.h"
#include "controller/rollout/returning/return_to_service.h"
#include "controller/rollout/returning/saving.h"
#include "controller/rollout/trial/trial_starts.h"
#include "controller/rollout/writes/automatic_revert.h"
#include "controller/rollout/writes/closed_start.h"

namespace drover::rollout {
namespace {

void SayDeviations(Engine& e, int i, const OperationEnd& end) {
  const std::string& name = e.planned(i).name;
  if (end.skipped_hooks) {
    e.Say("member.hook_skipped",
          name + " was stopped through the Engine; its pre_stop hook was skipped", i);
  }
  if (end.differences.empty()) return;
  e.Say("member.differs",
        name + ": the restored container differs from the previous one in " +
            ListInWords(end.differences),
        i);
}

// Level-triggered: looks at the state and asks for whatever it needs next and has not asked for
// yet.
void Advance(Engine& e) {
  switch (e.r().phase) {
    case Phase::kChecking:
      return AdvanceChecking(e);
    case Phase::kSnapshotting:
      return AdvanceSnapshotting(e);
    case Phase::kPrefetching:
      return AdvancePrefetching(e);
    case Phase::kRolling:
      return AdvanceRolling(e);
    case Phase::kFinishing:
      return e.steps().finish(e);
    case Phase::kRestoring:
      return e.r().writes.IsReverting() ? AdvanceRevert(e) : AdvanceRestoring(e);
    case Phase::kPaused:
      return AdvancePaused(e);
    case Phase::kPlanned:
    case Phase::kSucceeded:
    case Phase::kFailed:
    case Phase::kAborted:
    case Phase::kRollingBack:
    case Phase::kRolledBack:
      return;
  }
}

// Calls that may be carried out long after they were sent.
bool ChangesCluster(const Action& action) {
  return std::holds_alternative<PutSettings>(action) ||
         std::holds_alternative<ClearArchived>(action) ||
         std::holds_alternative<AddVotingExclusion>(action) ||
         std::holds_alternative<ClearVotingExclusions>(action) ||
         std::holds_alternative<StopPolicies>(action) ||
         std::holds_alternative<StartPolicies>(action);
}

// Nobody has watched the cluster since the look that the order rests on. An agent that knows its id
// answers from its journal; one that does not refuses it as late, and the gate is asked again.
void AskOnlyWhetherItBegan(Action* action, Time now) {
  constexpr Millis kClocksDiffer{1'000};
  auto* start = std::get_if<StartOperation>(action);
  if (start == nullptr || !start->order.begin_by) return;
  start->order.begin_by = std::min(*start->order.begin_by, now - kClocksDiffer);
}

// Events by their kind; a result whose action is not outstanding is late and changes nothing.
struct Dispatch {
  Engine& e;

  void operator()(const Asked& asked) { OnAsked(e, asked); }

  void operator()(const AgentConnected& event) {
    Heard(event.host);
    for (int i = 0; i < e.slots(); ++i) {
      if (e.planned(i).host == event.host) e.RestartClocks(i);
    }
    for (const Outstanding& o : e.r().outstanding) {
      const auto* start = std::get_if<StartOperation>(&o.action);
      if (start == nullptr || start->order.host != event.host) continue;
      e.PerformAgain(o);
    }
  }

  // Whatever comes from an agent says that it is there.
  void Heard(const std::string& host) {
    if (std::erase(e.r().lost_hosts, host) == 0) return;
    RetryStartsOnHost(e, host);
    for (const Outstanding& o : e.r().outstanding) {
      const auto* start = std::get_if<StartOperation>(&o.action);
      if (start == nullptr || start->order.host != host || o.member < 0) continue;
      const std::string verb = OperationInWords(start->order.verb);
      e.WaitFor(o.member, verb + " on " + host, start->order.deadline,
                {WaitKind::kOperation, verb});
    }
  }

  void AwaitAgent(const std::string& host) {
    ForgetServiceStarts(e, host);
    for (const Outstanding& o : e.r().outstanding) {
      const auto* start = std::get_if<StartOperation>(&o.action);
      if (start == nullptr || start->order.host != host || o.member < 0) continue;
      e.WaitFor(o.member, "the agent of " + host + ", which is not connected", std::nullopt,
                {WaitKind::kAgentConnects, host});
    }
  }

  void operator()(const AgentLost& event) {
    auto& lost = e.r().lost_hosts;
    if (std::find(lost.begin(), lost.end(), event.host) != lost.end()) return;
    lost.push_back(event.host);
    for (int i = 0; i < e.slots(); ++i) {
      if (e.planned(i).host == event.host) e.member(i).progress_at = e.now();
    }
    const std::string advice = AdviseOnLostHost(e.r(), event.host);
    e.Say("agent.lost",
          "the agent of " + event.host + " is not connected: " + event.reason +
              (advice.empty() ? "" : "." + advice),
          kOwnSlot, {{"host", event.host}});
    AwaitAgent(event.host);
  }

  void operator()(const OperationProgressed& event) {
    const Outstanding* o = e.Find(event.id);
    if (o == nullptr || o->member == kOwnSlot) return;
    const auto* start = std::get_if<StartOperation>(&o->action);
    if (start == nullptr) return;
    const bool pulls = std::holds_alternative<PullImage>(start->order.verb);
    CellTimes& cell =
        e.member(o->member).cells[static_cast<size_t>(pulls ? Cell::kPrefetch : Cell::kUp)];
    if (pulls) cell.text = event.progress.text;
    if (event.progress.total_bytes <= 0) return;
    cell.bytes_done = static_cast<uint64_t>(event.progress.current_bytes);
    cell.bytes_total = static_cast<uint64_t>(event.progress.total_bytes);
    if (pulls) cell.text = std::to_string(100 * cell.bytes_done / cell.bytes_total) + " %";
  }

  void operator()(const OperationEnded& event) {
    const Outstanding* found = e.Find(event.id);
    if (found == nullptr) return;
    if (found->member == kOwnSlot) return OnServiceStarted(e, *found, event.end);
    if (event.end.error == OperationErrorCode::kStaleEpoch) return OnFenced(*found, event.end);
    const std::optional<Outstanding> o = e.Take(event.id);
    const auto* start = std::get_if<StartOperation>(&o->action);
    if (start == nullptr) return;
    Heard(start->order.host);
    SayEnd(*o, start->order.verb, event.end);
    SayDeviations(e, o->member, event.end);
    const bool operates = std::holds_alternative<StopService>(start->order.verb) ||
                          std::holds_alternative<UpService>(start->order.verb);
    if (operates && CausesDowntime(e, o->member)) e.r().cleanup.LosesTransient();
    if (operates && event.end.state == OperationState::kSucceeded) {
      e.member(o->member).operated_at = event.end.ended_at;
      const auto* up = std::get_if<UpService>(&start->order.verb);
      if (up != nullptr && up->former.empty()) e.member(o->member).closed = up->closed;
    }
    if (IsLiveBackup(start->order.verb)) {
      OnLiveBackupEnded(e, o->member, event.end);
    } else if (IsPartOfReturn(e.member(o->member), start->order.verb)) {
      OnReturnOperationEnded(e, o->member, start->order.verb, event.end);
    } else if (std::holds_alternative<TrialStart>(start->order.verb)) {
      OnTrialEnded(e, o->member, event.end);
    } else if (std::holds_alternative<AwaitAnswer>(start->order.verb)) {
      OnCompanionAnswered(e, o->member, event.end);
    } else if (e.r().phase == Phase::kRestoring) {
      OnRestoringOperationEnded(e, o->member, *o, event.end);
    } else if (std::holds_alternative<PullImage>(start->order.verb)) {
      OnPullEnded(e, o->member, event.end);
    } else if (e.member(o->member).step == MemberStep::kFailed) {
      OnFailedOperationEnded(e, o->member, event.end);
    } else {
      OnMemberOperationEnded(e, o->member, *o, event.end);
    }
  }

  // Somebody else's backups stand still meanwhile.
  void SayPolicies(const Action& action) {
    const auto* stop = std::get_if<StopPolicies>(&action);
    const auto* start = std::get_if<StartPolicies>(&action);
    if (stop == nullptr && start == nullptr) return;
    const std::vector<std::string>& names = stop != nullptr ? stop->names : start->names;
    const std::string what = std::to_string(names.size()) + " snapshot " +
                             (names.size() == 1 ? "policy" : "policies") +
                             (stop != nullptr ? " stopped until the end: " : " started again: ");
    e.Say(stop != nullptr ? "policies.stopped" : "policies.started", what + Join(names));
  }

  void SayEnd(const Outstanding& o, const Verb& verb, const OperationEnd& end) {
    const bool ok = end.state == OperationState::kSucceeded;
    if (std::holds_alternative<TrialStart>(verb)) return;  // it has an event of its own
    const std::string text = OperationInWords(verb) + (ok ? " is done" : " failed: " + end.message);
    if (!ok && !IsNews(e, o.member, text)) return;
    std::map<std::string, std::string> fields = {
        {"verb", VerbName(verb)},
        {"operation", o.id.str()},
        {"state", ok ? "SUCCEEDED" : "FAILED"},
        {"took_ms", std::to_string((end.ended_at - end.started_at).count())}};
    if (const auto* pull = std::get_if<PullImage>(&verb); pull != nullptr && pull->local)
      fields["local"] = "true";
    e.Say("operation.ended", text, o.member, std::move(fields));
  }

  // Another controller has taken over. The operation stays outstanding: it is neither ordered again
  // nor a failure of its member.
  void OnFenced(const Outstanding& o, const OperationEnd& end) {
    e.Say("controller.fenced", "another controller is in charge of these hosts: " + end.message,
          o.member, {{"operation", o.id.str()}});
    e.WaitFor(o.member, "this controller to be stopped: another one has taken over", std::nullopt,
              {WaitKind::kFenced});
  }

  void operator()(const Observed& event) {
    if (event.id.empty() && e.r().phase == Phase::kPaused && ApplyEvidence(e, event.world)) {
      e.r().outcome = WhoRunsWhat(e, event.world);
    }
    const std::optional<Outstanding> o = e.Take(event.id);
    if (!o) return;
    LearnNewUuid(event.world.cluster.endpoints, &e.r());
    e.r().health = event.world.cluster_error.empty() ? event.world.cluster.health.status : "";
    if (o->member >= 0 && e.member(o->member).return_step != ReturnStep::kNone)
      return OnReturnObserved(e, o->member, event.world);
    switch (e.r().phase) {
      case Phase::kChecking:
        return OnCheckingObserved(e, event.world);
      case Phase::kSnapshotting:
        return OnSnapshottingObserved(e, event.world);
      case Phase::kPrefetching:
        return OnPrefetchingObserved(e, event.world);
      case Phase::kRolling:
        if (o->member >= 0) return OnMemberObserved(e, o->member, event.world);
        if (OnFreshClusterObserved(e, event.world) || OnObservedBeforeOpening(e, event.world))
          return;
        return OnRollingObserved(e, std::get<ObserveWorld>(o->action), event);
      case Phase::kFinishing:
        return e.steps().on_final_observation(e, event);
      case Phase::kRestoring:
        if (e.r().writes.IsReverting()) return OnObservedForRevert(e, event);
        return OnRestoringObserved(e, event.world);
      default:
        return;
    }
  }

  void operator()(const SnapshotSeen& event) {
    const Outstanding* found = e.Find(event.id);
    if (found == nullptr) return;
    const Outstanding o = *found;
    if (e.r().phase == Phase::kRestoring) {
      if (!event.error.empty()) NoteLostAnswer(e);
      return OnRestoringSnapshot(e, o);
    }
    OnSnapshotSeen(e, o, event);
  }

  void operator()(const CallEnded& event) {
    const std::optional<Outstanding> o = e.Take(event.id);
    if (!o) return;
    // What cannot be put back is in the wait for the operator.
    const bool shown = e.r().phase == Phase::kPaused;
    if (!event.error.empty() && !shown && IsNews(e, o->member, event.error)) {
      e.Say("cluster.error", event.error, kOwnSlot, {{"action", o->id.str()}});
    }
    if (std::holds_alternative<ClearArchived>(o->action)) return OnArchivedCleared(e, event);
    if (std::holds_alternative<PutSettings>(o->action)) {
      NoteArchived(e, event.error);
      e.r().outcome.insert(e.r().outcome.end(), event.names.begin(), event.names.end());
    }
    if (std::holds_alternative<RestoreMetadata>(o->action)) OnMetadataRestored(e, event);
    // In whatever state: one that was begun in PAUSED may end after a resume.
    if (event.error.empty()) e.r().cleanup.Confirm(o->action);
    if (event.error.empty()) SayPolicies(o->action);
    if (event.error.empty() && std::holds_alternative<DeleteSnapshot>(o->action))
      OnSnapshotDeleted(e);
    if (e.r().phase == Phase::kPaused) return OnPausedCallEnded(e, event.error);
    if (e.r().phase == Phase::kRolling) OnRollingCallEnded(e, o->action, event.error);
    if (e.r().phase == Phase::kFinishing) OnFinishingCallEnded(e, o->action, event.error);
    if (e.r().phase == Phase::kRestoring) OnRestoringCallEnded(e, o->action, event);
    if (e.r().phase == Phase::kSnapshotting && !event.error.empty()) {
      // Snapshot policies that cannot be stopped: tried again, then the rollout ends.
      NoteLostAnswer(e);
      if (++e.r().attempts >= kMaxAttempts) return BeginRestore(e, Phase::kFailed, event.error);
      if (std::holds_alternative<StopPolicies>(o->action)) e.r().cleanup.RetriesStoppingPolicies();
      e.RetryLater(kOwnSlot, kRetryDelay);
    }
  }

  void operator()(const HealthSeen& event) {
    const std::optional<Outstanding> o = e.Take(event.id);
    if (!o) return;
    e.r().health = event.error.empty() ? event.health.status : "";
    if (e.r().phase == Phase::kRestoring) return OnRestoringHealth(e, event);
    if (o->member == kOwnSlot) return OnRecoveredHealth(e, event);
    OnMemberHealth(e, o->member, event);
  }

  void operator()(const NodesSeen& event) {
    const std::optional<Outstanding> o = e.Take(event.id);
    if (!o) return;
    LearnNewUuid(event.endpoints, &e.r());
    if (e.r().phase == Phase::kRestoring) {
      return o->member == kOwnSlot ? OnRestoringNodes(e, event) : OnVersionsRead(e, event);
    }
    o->member == kOwnSlot ? OnHealthRead(e, event) : OnMemberNodes(e, o->member, event);
  }

  void operator()(const ContainerSeen& event) {
    const std::optional<Outstanding> o = e.Take(event.id);
    if (!o || o->member == kOwnSlot) return;
    if (event.connected) Heard(e.planned(o->member).host);
    if (e.r().phase == Phase::kRestoring) return OnRestoringContainer(e, o->member, event);
    if (e.member(o->member).step == MemberStep::kFailed) {
      return OnFailedContainer(e, o->member, event);
    }
    OnMemberContainer(e, o->member, event);
  }

  void operator()(const ContainersReported& event) { OnContainersReported(e, event.reports); }

  void operator()(const LogSeen& event) {
    const std::optional<Outstanding> o = e.Take(event.id);
    if (o && o->member != kOwnSlot) OnFailedLog(e, o->member, event);
  }

  void operator()(const WritesUpdated& /*only_after_the_end*/) {}

  void operator()(const CopyProgressed& event) { OnCopyProgressed(e, event); }

  void operator()(const CopyEnded& event) { OnCopyEnded(e, event); }

  void operator()(const TimerFired& event) { e.Take(event.id); }

  // This state may be of a backup, and another controller may have given orders since: an agent
  // would take a new order with the number of one of those for its repetition. Actions are begun at
  // less than one a millisecond.
  void SkipNumbers() {
    const auto past = std::max<Millis::rep>((e.now() - e.r().created_at).count(), 0);
    e.r().next_action = std::max(e.r().next_action, static_cast<uint64_t>(past));
  }

  void operator()(const Recovered&) {
    e.Say("controller.recovered", "the controller restarted; the rollout continues where it was");
    e.RestartClocks(-1);
    ClaimRollingValues(e);
    // This state may come from a backup, and then it lacks the last requests that were sent.
    if (!e.r().cleanup.settings().empty()) NoteLostAnswer(e);
    SkipNumbers();
    DropPendingComparisons(e);
    // Nobody is connected to a controller that has just started.
    for (int i = 0; i < e.slots(); ++i) {
      const std::string& host = e.planned(i).host;
      if (!e.Lost(host)) e.r().lost_hosts.push_back(host);
      AwaitAgent(host);
    }
    for (Outstanding& o : e.r().outstanding) {
      AskOnlyWhetherItBegan(&o.action, e.now());
      // What was sent before may take effect after its repetition.
      if (ChangesCluster(o.action)) NoteLostAnswer(e);
      e.PerformAgain(o);
    }
  }
};

void Inherit(const Takeover& earlier, PendingCleanup* cleanup) {
  for (const auto& [name, before] : earlier.settings)
    cleanup->Record({name, before, std::nullopt, true});
  cleanup->RecordTransient(earlier.transient);
  cleanup->LosesTransient();
  for (const std::string& node : earlier.exclusions) cleanup->Excludes(node);
  if (!earlier.policies.empty()) cleanup->RecordPolicies(earlier.policies, true);
}

}  // namespace

Rollout NewRollout(std::shared_ptr<const Plan> plan, Time now) {
  Rollout rollout;
  rollout.id = RolloutId(plan->id.str());
  rollout.members.resize(plan->members.size());
  rollout.companions.resize(plan->companions.size());
  rollout.checks = plan->checks;
  rollout.created_at = now;
  if (const auto& undo = plan->undo)
    Inherit({undo->rollout, undo->settings, undo->policies, undo->exclusions, undo->transient},
            &rollout.cleanup);
  if (plan->request.takeover) Inherit(*plan->request.takeover, &rollout.cleanup);
  if (const auto& undo = plan->undo; undo && undo->failed)
    rollout.summary.downtime = Downtime{.from = undo->failed->down_since};
  rollout.plan = std::move(plan);
  return rollout;
}

Transition Step(const Rollout& rollout, const Event& event) {
  Engine e(rollout, event.at);
  if (!HasEnded(rollout.phase)) {
    if (!OnHookEvent(e, event.body)) std::visit(Dispatch{e}, event.body);
    // A phase that has nothing to wait for hands over to the next at once.
    for (Phase before = Phase::kPlanned; before != e.r().phase;) {
      before = e.r().phase;
      Advance(e);
      if (e.r().phase == before) InterruptWaits(e);
    }
    ReleaseReturnBackups(e);
    AdvanceUndo(e);
    e.TidyWaits();
    SayLastingWaits(e);
  } else if (const auto* update = std::get_if<WritesUpdated>(&event.body)) {
    e.r().writes.Settle(update->state, update->copy);
    if (const Record& said = update->record; !said.kind.empty())
      e.Say(said.kind, said.text, kOwnSlot, said.fields);
  } else if (!rollout.hooks.pending.empty()) {
    OnEventAfterEnd(e, event.body);
    AdvanceUndo(e);
  }
  return std::move(e).Finish();
}

}  // namespace drover::rollout
