// ROLLING: what the members of a batch do together: gate, freeze, flush, thaw, recover
// (opensearch.md M1 steps 5–9, 15–18).
#include <algorithm>

#include "controller/rollout/backups/linking.h"
#include "controller/rollout/checks/allocation_filters.h"
#include "controller/rollout/drain/draining.h"
#include "controller/rollout/engine.h"
#include "controller/rollout/gate/opening.h"
#include "controller/rollout/gate/recheck.h"
#include "controller/rollout/health/retrying.h"
#include "controller/rollout/health/watching.h"
#include "controller/rollout/hooks/hooks.h"
#include "controller/rollout/node/evidence.h"
#include "controller/rollout/node/failing.h"
#include "controller/rollout/node/volumes.h"
#include "controller/rollout/phases/comparing.h"
#include "controller/rollout/phases/downtime.h"
#include "controller/rollout/phases/recovering.h"
#include "controller/rollout/phases/stack.h"
#include "controller/rollout/planning/shard_copies.h"
#include "controller/rollout/repair/restored_backup.h"
#include "controller/rollout/returning/return_to_service.h"
#include "controller/rollout/rolling/new_shards.h"
#include "controller/rollout/trial/trial_starts.h"
#include "controller/rollout/writes/closed_start.h"

namespace drover::rollout {
namespace {

bool AllAt(const Engine& e, const std::vector<int>& batch, MemberStep step) {
  return std::all_of(batch.begin(), batch.end(),
                     [&](int i) { return e.r().members[static_cast<size_t>(i)].step == step; });
}

bool AnyOfBatchAt(const Engine& e, const std::vector<int>& batch, MemberStep step) {
  return std::any_of(batch.begin(), batch.end(),
                     [&](int i) { return e.r().members[static_cast<size_t>(i)].step == step; });
}

void EnterAll(Engine& e, const std::vector<int>& batch, MemberStep step) {
  for (int i : batch) e.EnterStep(i, step);
}

void Freeze(Engine& e) {
  Settings wanted = {{kAllocation, RollingValue(e, kAllocation)}};
  // Once, for the whole rollout: primaries must not drift to new nodes.
  for (const char* name : {kRebalance, kConcurrency}) {
    const RecordedSetting* setting = e.r().cleanup.Find(name);
    if (setting != nullptr && !setting->changed) wanted[name] = RollingValue(e, name);
  }
  AddNodeExclusion(e, &wanted);
  e.WaitFor(kOwnSlot, "replica allocation to be disabled", std::nullopt, {WaitKind::kSettings});
  PutRecorded(e, "freeze", wanted);
}

void Thaw(Engine& e) {
  const RecordedSetting* allocation = e.r().cleanup.Find(kAllocation);
  e.WaitFor(kOwnSlot, "replica allocation to be re-enabled", std::nullopt,
            {WaitKind::kRestoredSettings});
  Settings before = {{kAllocation, allocation == nullptr ? std::nullopt : allocation->before}};
  if (IsExclusionPending(e)) before[kExcludedNodes] = std::nullopt;
  PutRecorded(e, "thaw", before);
}

bool AnyStopped(const Engine& e) {
  return std::any_of(e.r().members.begin(), e.r().members.end(),
                     [](const MemberState& m) { return m.node.stopped(); });
}

// True where every member of the planned batch is done or was left out.
bool Complete(const Engine& e) {
  for (int i = 0; i < e.members(); ++i) {
    const MemberState& m = e.r().members[static_cast<size_t>(i)];
    if (e.planned(i).batch != e.r().batch) continue;
    if (m.step != MemberStep::kDone && !m.skipped) return false;
  }
  return true;
}

// Whether no other batch was worked on before the present one: those before it were put off.
bool IsFirst(const Engine& e) {
  for (int i = 0; i < e.members(); ++i) {
    const MemberState& m = e.r().members[static_cast<size_t>(i)];
    const bool passed = m.step == MemberStep::kDone || m.skipped;
    if (passed && e.planned(i).batch != e.r().batch) return false;
  }
  return true;
}

bool ShouldPauseAfter(const Engine& e, const std::vector<int>& group, bool complete) {
  for (const std::string& rule : e.rules().pause_after) {
    if (complete && (rule == "each" || (rule == "first" && IsFirst(e)))) return true;
    for (int i : group) {
      if (e.planned(i).name == rule) return true;
    }
  }
  return false;
}

}  // namespace

void FinishBatch(Engine& e, const std::vector<int>& batch) {
  if (BeginsVerification(e, batch)) return;
  for (int i : batch) {
    e.EndCell(i, Cell::kRecover);
    EndDowntime(e, i);
    e.EnterStep(i, MemberStep::kDone);
    e.member(i).failure.reset();
  }
  e.r().wait.reset();
  e.r().progress_at.reset();
  e.r().rolling.rerouted = false;
  e.r().rolling.observed_at.reset();
  const bool complete = Complete(e);
  const bool pause = ShouldPauseAfter(e, batch, complete);
  if (complete) ++e.r().batch;
  TakeRetriesFirst(e);
  if (!EnsureGroup(e)) return;
  if (!pause) return RequireRecheckIfDue(e);
  Pause(e, "the cluster file requires approval after " + NamesOf(e, batch), PauseCause::kRule);
}

namespace {

// The line stops: the others of the batch come to a step where they can rest, then it pauses.
void OnBatchFailed(Engine& e, const std::vector<int>& batch) {
  bool settled = true;
  for (int i : batch) {
    const MemberState& m = e.member(i);
    if (m.step == MemberStep::kFailed) {
      AdvanceFailed(e, i);
      const bool returns_alone = !e.plan().StopsAll() && m.return_step != ReturnStep::kNone;
      settled =
          settled && (!e.Busy(i) || returns_alone) && m.failure->aftermath == Aftermath::kSettled;
    } else if (e.plan().StopsAll()) {
      // The others would wait for it: what each does now comes to its end.
      settled = settled && !e.Busy(i);
    } else if (m.step < MemberStep::kThaw) {
      AdvanceMember(e, i);
      settled = false;
    }
  }
  if (!settled || AdvanceReturn(e) != Flow::kProceed) return;
  e.r().resume_phase = Phase::kRolling;
  Pause(e, DescribeFailures(e, e.steps().on_failure(e)));
}

// A gate that holds at once has no progress to count from yet.
void AwaitGate(Engine& e, const std::string& what) {
  const Time since = e.r().progress_at.value_or(e.now());
  for (const WaitKind kind : {WaitKind::kGate, WaitKind::kNodeAnswers, WaitKind::kStaysHealthy}) {
    if (WaitsFor(e.r().wait, kind)) return;
  }
  if (WaitsFor(e.r().wait, WaitKind::kHosts)) return;  // it keeps its turn
  e.WaitFor(kOwnSlot, "a safe stop: " + what, since + e.rules().recover_stall, {WaitKind::kGate});
}

// For what a rollback from offline backups loses.
bool CountsOperations(const Plan& plan) {
  return plan.StopsAll() && plan.ChangesVersion() && (!plan.undo || plan.undo->operations);
}

// A flush waits a minute for an unassigned primary, and only saves recovery time.
bool SkipsFlush(const Plan& plan) {
  return std::ranges::count(plan.homeless, kRedShard, &HomelessReplicas::replicas) > 0;
}

bool GateNeedsHosts(const Engine& e, const std::vector<int>& batch) {
  if (e.plan().request.repair) return true;
  if (std::ranges::any_of(batch, [&e](int i) { return AwaitsRetry(e.member(i)); })) return true;
  // They know more than a cluster that is not ready, silent, or about to be replaced.
  if (e.plan().StopsAll() && (e.r().progress_at || e.plan().undo)) return true;
  // The batch was interrupted or upgraded by hand, and anybody may have started its nodes since.
  const auto was_changed = [&e](int i) {
    return WasStoppedOnce(e.member(i)) || e.member(i).NewImageRan();
  };
  const bool is_retried = !e.r().progress_at && std::ranges::any_of(batch, was_changed);
  return is_retried || e.plan().request.from_files;
}

void AdvanceTogether(Engine& e, const std::vector<int>& batch) {
  if (e.Busy(kOwnSlot)) return;
  const RecordedSetting* allocation = e.r().cleanup.Find(kAllocation);
  if (AllAt(e, batch, MemberStep::kPending)) {
    const auto acts = [&e](int i) { return e.Busy(i) && !IsPulling(e, i); };
    if (std::any_of(batch.begin(), batch.end(), acts)) return;
    e.r().resume_phase = Phase::kRolling;
    if (PausesIfAsked(e) || AwaitsWindow(e)) return;
    StartPulls(e);
    if (AwaitsImage(e, batch) || AdvanceTrialsOfBatch(e, batch) == Flow::kWait) return;
    // After a pause they run again, and a snapshot must not meet a member that restarts.
    const bool down = e.plan().StopsAll() && AnyStopped(e);
    if (!e.r().cleanup.policies().empty() && !e.r().cleanup.policies_stopped() && !down) {
      e.r().cleanup.StopsPolicies();
      e.Do(kOwnSlot, "policies", StopPolicies{e.r().cleanup.policies()});
      return;
    }
    const bool frozen =
        allocation != nullptr && allocation->changed && allocation->now != allocation->before;
    if ((frozen || IsExclusionPending(e)) && !e.plan().StopsAll()) return Thaw(e);
    if (OweExclusionsOfOthers(e, batch)) return ClearExclusions(e);
    AwaitGate(e, "whether " + NamesOf(e, batch) + " may stop now");
    ObserveWorld look = ObserveWorld::ForGate();
    look.with_operations = CountsOperations(e.plan());
    look.with_hosts = GateNeedsHosts(e, batch);
    AskForRecheck(e, &look);
    // A rollback finds the writes since the backup in this.
    if (e.plan().undo && (e.plan().undo->tier == 3 || e.plan().undo->KeepsWrites()) &&
        RenewsInventory(e))
      look.with_inventory = true;
    e.Do(kOwnSlot, "gate", look);
  } else if (AllAt(e, batch, MemberStep::kFreeze)) {
    Freeze(e);
    // Neither waits for the other, but of two flushes the second has to see what was frozen.
    e.r().rolling.flushed = false;
    if (!e.plan().StopsAll() && !SkipsFlush(e.plan())) e.Do(kOwnSlot, "flush", Flush{1});
  } else if (AllAt(e, batch, MemberStep::kFlush)) {
    if (e.r().rolling.flushed || SkipsFlush(e.plan())) {
      if (AdvanceLinks(e) == Flow::kWait) return;
      AwaitGate(e, "whether " + NamesOf(e, batch) + " may still stop");
      ObserveWorld look = ObserveWorld::ForGate();
      look.with_operations = CountsOperations(e.plan());
      e.Do(kOwnSlot, "gate", look);
    } else {
      e.WaitFor(kOwnSlot, "the flush", std::nullopt, {WaitKind::kFlush});
      // A second one commits what was written during the first (M3 step 3).
      e.Do(kOwnSlot, "flush", Flush{e.plan().StopsAll() ? 2 : 1});
    }
  } else if (AllAt(e, batch, MemberStep::kThaw)) {
    for (int i : batch) e.StartCell(i, Cell::kRecover);
    if (AdvanceFreshCluster(e) || (SharesRepositories(e.r()) && RestoresMetadata(e)) ||
        AdvanceClosedStart(e) == Flow::kWait)
      return;
    RecordCleanupOfBackup(e);
    if (e.r().cleanup.Find(kAllocation) == nullptr) {  // nothing was frozen
      EnterAll(e, batch, MemberStep::kRecovered);
      return AdvanceTogether(e, batch);
    }
    Thaw(e);
  } else if (AllAt(e, batch, MemberStep::kRecovered)) {
    if (AwaitFirstAnswers(e, batch) == Flow::kWait) return;
    for (int i : batch) {
      e.StartCell(i, Cell::kRecover);
      if (e.member(i).wait) continue;
      e.WaitFor(i, "its shards to recover", RecoverUntil(e), {WaitKind::kGreen});
    }
    e.WaitFor(kOwnSlot, "the shards of " + NamesOf(e, batch) + " to recover", RecoverUntil(e),
              {WaitKind::kGreen});
    // A single node whose indexes have replicas never turns green.
    HealthCondition whole{e.NodesWithout({}), e.r().NodeCount() == 1 ? "yellow" : "green", true,
                          true};
    e.Do(kOwnSlot, "recovered", AwaitHealth{whole, HealthWaitOfRecovery(e, batch), {}});
  }
}

}  // namespace

void AdvanceRolling(Engine& e) {
  if (PauseIfDoneNodeFailed(e) == Flow::kWait) return;
  if (!EnsureGroup(e)) {
    if (e.r().phase == Phase::kRolling) AdvanceCompanions(e);
    return;
  }
  const std::vector<int> batch = e.Batch();
  if (AdvanceDrain(e, batch) || AwaitsHooks(e, batch)) return;
  if (AnyOfBatchAt(e, batch, MemberStep::kFailed)) return OnBatchFailed(e, batch);
  AdvanceTogether(e, batch);
  if (e.r().phase != Phase::kRolling) return;
  if (AnyOfBatchAt(e, batch, MemberStep::kStop)) StopCompanionsEarly(e);
  PassCopies(e, batch);
  for (int i : batch) AdvanceMember(e, i);
}

void OnRollingObserved(Engine& e, const ObserveWorld& asked, const Observed& seen) {
  const std::vector<int> batch = e.Batch();
  NoteWayBack(e, seen.world);
  if (WatchNodes(e, NodeObservation(seen.world))) return;
  if (asked.with_routing) return OnObservedForLinks(e, seen.world);
  if (e.r().rolling.window_opens) return OnWindowObserved(e, seen.world);
  if (AllAt(e, batch, MemberStep::kPending)) {
    if (asked.with_images ? RecheckHolds(e, seen.world) : NeedsRecheckAfterAll(e, seen.world))
      return;
    if (asked.with_inventory && seen.world.cluster_error.empty() && RenewsInventory(e))
      RenewInventory(e, seen.world);
    if (StartDependencies(e, seen.world) == Flow::kWait) return;
    OnGate(e, seen.world, /*first_pass=*/true);
  } else if (AllAt(e, batch, MemberStep::kFlush)) {
    e.r().rolling.flushed = false;
    OnGate(e, seen.world, /*first_pass=*/false);
  } else if (AllAt(e, batch, MemberStep::kRecovered)) {
    OnRecovering(e, batch, asked, seen.world);
  } else if (AllAt(e, batch, MemberStep::kHeld)) {
    OnHeldObserved(e, seen.world);
  }
}

namespace {

void OnPoliciesStopped(Engine& e, const std::string& error) {
  if (error.empty()) {
    e.r().attempts = 0;
    return;
  }
  NoteLostAnswer(e);
  if (++e.r().attempts >= kMaxAttempts) {
    return Pause(e, "snapshot policies cannot be stopped: " + error);
  }
  e.r().cleanup.RetriesStoppingPolicies();
  e.RetryLater(kOwnSlot, kRetryDelay);
}

void OnVoteMoved(Engine& e, const std::string& error) {
  if (error.empty()) {
    e.r().attempts = 0;
    return;
  }
  NoteLostAnswer(e);
  if (++e.r().attempts >= kMaxAttempts) {
    return Pause(e, "the vote could not be moved to the other cluster manager: " + error);
  }
  e.RetryLater(kOwnSlot, kRetryDelay);
}

// A change of settings, or of the vote. Nothing has stopped where a freeze is refused; what was
// frozen or moved is put back with a limit that counts from the first refusal.
void OnRefused(Engine& e, const std::vector<int>& batch, const std::string& error) {
  NoteLostAnswer(e);
  const bool freezing = AllAt(e, batch, MemberStep::kFreeze);
  if (++e.r().attempts == 1) e.r().progress_at.reset();
  if (freezing && e.r().attempts >= kMaxAttempts) {
    return Pause(e, "the cluster refused the settings: " + error);
  }
  // A rollback that is refused has to be paused before it can be reverted.
  if (e.plan().undo && PauseAsked(e.r())) return Pause(e, "the cluster refused: " + error);
  if (PausesOfSilence(e, error)) return;
  if (AllAt(e, batch, MemberStep::kPending)) LookAtSoleManager(e, batch);
  e.WaitFor(kOwnSlot, "the cluster: " + error, RecoverUntil(e), {WaitKind::kRefusedRequest});
  e.RetryLater(kOwnSlot, kRetryDelay);
}

}  // namespace

void OnRollingCallEnded(Engine& e, const Action& action, const std::string& error) {
  const std::vector<int> batch = e.Batch();
  if (std::holds_alternative<Flush>(action)) {
    // A flush that fails costs recovery time, no data: M1 step 8 warns only.
    e.r().rolling.flushed = true;
    return;
  }
  if (std::holds_alternative<StopPolicies>(action)) return OnPoliciesStopped(e, error);
  if (std::holds_alternative<AddVotingExclusion>(action)) return OnVoteMoved(e, error);
  if (std::holds_alternative<ClearVotingExclusions>(action) ||
      std::holds_alternative<StartPolicies>(action) ||
      std::holds_alternative<RestoreMetadata>(action)) {
    if (!error.empty()) return OnRefused(e, batch, error);
    e.r().attempts = 0;
    return;
  }
  const auto* put = std::get_if<PutSettings>(&action);
  if (put != nullptr && AllAt(e, batch, MemberStep::kThaw) && e.r().writes.KeepsNodesClosed())
    return OnSettingsPutBeforeCopy(e, error);
  const bool fresh = std::holds_alternative<RegisterRepository>(action) ||
                     std::holds_alternative<RestoreSnapshot>(action);
  if (!fresh && (put == nullptr || ByKind(put->persistent).persistent.empty())) return;
  if (!error.empty()) return OnRefused(e, batch, error);
  if (fresh) return OnFreshClusterCall(e, action);
  e.r().attempts = 0;
  if (AllAt(e, batch, MemberStep::kFreeze)) EnterAll(e, batch, MemberStep::kFlush);
  if (AllAt(e, batch, MemberStep::kThaw)) EnterAll(e, batch, MemberStep::kRecovered);
}

void OnRecoveredHealth(Engine& e, const HealthSeen& seen) {
  const std::vector<int> batch = e.Batch();
  if (AllAt(e, batch, MemberStep::kThaw)) return OnFreshClusterHealth(e, seen);
  if (!AllAt(e, batch, MemberStep::kRecovered)) return;
  const bool green = seen.error.empty() && !seen.health.timed_out && seen.health.status == "green";
  if (green) return FinishBatch(e, batch);
  ObserveRecoveryIfDue(e, batch, seen);
}

}  // namespace drover::rollout
