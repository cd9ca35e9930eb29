// The transition under construction: what the parts of the engine share. Not for other rooms.
#ifndef DROVER_CONTROLLER_ROLLOUT_ENGINE_H_
#define DROVER_CONTROLLER_ROLLOUT_ENGINE_H_

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "controller/rollout/planning/gates.h"
#include "controller/rollout/planning/match.h"
#include "controller/rollout/rollback/rollback.h"
#include "controller/rollout/step.h"
#include "controller/rollout/strategy.h"

namespace drover::rollout {

// Each slot has at most one outstanding action: the rollout's own, and one per member.
inline constexpr int kOwnSlot = -1;
// For the one timer that runs beside whatever else is outstanding (Engine::SetAlarm).
inline constexpr int kClockSlot = -2;
// The actions of hooks (hooks.h), several at a time. They may outlive the rollout.
inline constexpr int kHookSlot = -3;
// How often a step is tried before the rollout stops and asks.
inline constexpr int kMaxAttempts = 3;
inline constexpr Millis kRetryDelay{2'000};
// How soon what a member waits for is asked again after an answer that came at once.
inline constexpr Millis kAskRetry{500};
// OpenSearch's program. Images up to 2.14 run it below a shell that keeps the stop signal to itself
// (opensearch.md 1.4 "SIGTERM").
inline constexpr char kServerProcess[] = "java";

class Engine {
 public:
  Engine(const Rollout& before, Time now);

  Rollout& r() { return out_.next; }
  const Rollout& r() const { return out_.next; }
  const Plan& plan() const { return *out_.next.plan; }
  const Steps& steps() const { return steps_; }
  const Rules& rules() const { return plan().spec.rules; }
  // Of a member, or behind the last of them of a companion.
  MemberState& member(int i) {
    return IsCompanion(i) ? r().companions[Index(i)] : r().members[Index(i)];
  }
  const MemberState& member(int i) const {
    return IsCompanion(i) ? r().companions[Index(i)] : r().members[Index(i)];
  }
  const PlannedMember& planned(int i) const {
    return IsCompanion(i) ? plan().companions[Index(i)] : plan().members[Index(i)];
  }
  Time now() const { return now_; }

  int members() const { return static_cast<int>(plan().members.size()); }
  // Members and companions: each has a slot.
  int slots() const { return members() + static_cast<int>(plan().companions.size()); }
  bool IsCompanion(int i) const { return i >= members(); }
  // Indices of the members of the present batch that are worked on now: neither done, skipped nor
  // held back.
  std::vector<int> Batch() const;
  // Whether the agent of `host` is away.
  bool Lost(const std::string& host) const;
  // How many nodes the cluster has while the members in `out`, and those that were down already,
  // are not in it.
  int NodesWithout(const std::vector<int>& out) const;

  bool Busy(int slot) const;
  // Adds an action to the outbox. `step` becomes part of its id.
  ActionId Do(int slot, const std::string& step, Action action);
  // Orders a verb for member `i`; the agent ends it after `limit`. Where it rests on a look at the
  // cluster, it begins within `begin_within` or not at all.
  OperationId Order(int i, const std::string& step, Verb verb, Millis limit,
                    std::optional<Millis> begin_within = std::nullopt);
  // An action without a result.
  void Perform(Action action);
  // Performs an outstanding action once more, with its id.
  void PerformAgain(const Outstanding& outstanding);
  void RetryLater(int slot, Millis delay);
  // Makes sure that an event comes by that time; without one, cancels the alarm.
  void SetAlarm(const std::string& step, std::optional<Time> at);
  // Takes the action out of the outbox; nothing where it is not there: its result is late.
  std::optional<Outstanding> Take(const ActionId& id);
  const Outstanding* Find(const ActionId& id) const;
  // Forgets the slot's outstanding action: its result will be late.
  void Drop(int slot);

  void Enter(Phase phase);
  void EnterStep(int i, MemberStep step);
  void Say(const std::string& kind, const std::string& text, int i = kOwnSlot,
           std::map<std::string, std::string> fields = {});

  void StartCell(int i, Cell cell);
  void EndCell(int i, Cell cell, bool failed = false);

  // Promise 10. A wait that goes on keeps its `since`.
  void WaitFor(int slot, const std::string& reason, std::optional<Time> until,
               const WaitCondition& ends_when);

  // True where `mark` has not changed for `limit`; a changed mark is progress.
  bool Stalled(const std::string& mark, Millis limit);
  // The same where nothing is seen: silence is no progress, and no other mark.
  bool Stalled(Millis limit);

  // Limits of a member's step count from its last progress. A changed `mark` is progress.
  void NoteProgress(int i, const std::string& mark);
  Time ProgressSince(int i) const;
  // Never while the member's agent is away: its silence is no sign of the member.
  bool Expired(int i, Millis limit) const;
  // The controller or an agent was away: no time has passed for the waits. -1: for all of them.
  void RestartClocks(int i);

  // Waits whose slot is idle are over; an outstanding action without a wait gets one.
  void TidyWaits();

  // What was asked for and dropped again in the same step is not performed.
  Transition Finish() &&;

 private:
  size_t Index(int i) const { return static_cast<size_t>(IsCompanion(i) ? i - members() : i); }

  Time now_;
  Transition out_;
  Steps steps_;
};

// telling.cc
// False where the slot's wait has said it already: what is tried again fails with the same words.
bool IsNews(Engine& e, int slot, const std::string& text);
// An event for each wait that lasts, and again once it has another reason.
void SayLastingWaits(Engine& e);

// engine.cc
// The node of member `i`; null where `nodes` does not list it.
const NodeView* NodeOf(const Engine& e, int i, const std::vector<NodeView>& nodes);

// preparing.cc
void AdvanceChecking(Engine& e);
// The settings that a rollout changes, and the policies that it stops, as they are now.
void RecordSettings(Engine& e, const ClusterObservation& cluster);
void BeginWithBackup(Engine& e, const World& world);
void CheckNewImages(Engine& e, const World& world);
void SayWaived(Engine& e, const std::vector<CheckResult>& checks);
void BeginRolling(Engine& e);
void AdvancePrefetching(Engine& e);
void OnPrefetchingObserved(Engine& e, const World& world);
void OnCheckingObserved(Engine& e, const World& world);
// Goes on with `phase`, or pauses before it where an operator asked for that.
void EnterAtBoundary(Engine& e, Phase phase);

// pulling.cc
// Orders the pulls that are not under way yet.
void StartPulls(Engine& e);
void OnPullEnded(Engine& e, int i, const OperationEnd& end);
// The tags of what is left may stand for other images by now.
void PullAgain(Engine& e);
bool IsPulling(const Engine& e, int i);
// Whether one of `members` waits for its image. Nobody waits for a host whose agent is away.
bool AwaitsImage(const Engine& e, const std::vector<int>& members);

// snapshotting.cc
void AdvanceSnapshotting(Engine& e);
void OnSnapshotSeen(Engine& e, const Outstanding& action, const SnapshotSeen& seen);
void OnSnapshottingObserved(Engine& e, const World& world);
// At an open gate: true if no node has stopped yet and the snapshot is so old that another one is
// taken first.
bool RefreshesSnapshot(Engine& e, const ClusterObservation& cluster);

// rolling.cc: what a batch does as one
void AdvanceRolling(Engine& e);
void FinishBatch(Engine& e, const std::vector<int>& batch);
void OnRollingObserved(Engine& e, const ObserveWorld& asked, const Observed& seen);
void OnRollingCallEnded(Engine& e, const Action& action, const std::string& error);
void OnRecoveredHealth(Engine& e, const HealthSeen& seen);

// members.cc: what each member does
// Worth ordering again: the verb did not act, or the world was examined and it is safe.
bool IsPassing(const OperationEnd& end);
// True if it has set a timer to order the operation again: it was interrupted, or met no Engine.
bool RetriesOperation(Engine& e, int i, const OperationEnd& end);
void AdvanceMember(Engine& e, int i);
void AskWhetherLeft(Engine& e, int i);
void LookAtLingering(Engine& e, int i, const ContainerSeen& seen);
void AskWhetherJoined(Engine& e, int i);
void OnMemberOperationEnded(Engine& e, int i, const Outstanding& action, const OperationEnd& end);
void OnMemberHealth(Engine& e, int i, const HealthSeen& seen);
void OnMemberNodes(Engine& e, int i, const NodesSeen& seen);
void OnMemberContainer(Engine& e, int i, const ContainerSeen& seen);
// Shows `until` as the end of the wait; the caller enforces it.
void RetryWhileEngineIsDown(Engine& e, int i, const std::string& error, Time until,
                            Millis delay = kRetryDelay);
// The member's container is looked at again once its agent is there; `what_for`: "to see why …".
void AwaitAgent(Engine& e, int i, const std::string& what_for);
void FailMember(Engine& e, int i, const std::string& reason, const std::string& evidence);
// The member is listed by the cluster with the target's version, whoever started it.
void MarkUpgraded(Engine& e, int i);
// Whether nothing serves while the member is down: the only cluster manager.
bool TakesClusterDown(const Plan& plan, int i);
// Where a member goes on once it is down: a restart edits no file.
MemberStep StepAfterStop(const Engine& e, int i);
// SET_IMAGE, or UP if the rollout edits no file.
MemberStep StepBeforeUp(const Engine& e);
// What a SetImage's success says about the file.
void OnImageSet(Engine& e, int i, const OperationId& id, const OperationEnd& end);

// joining.cc
void AwaitJoin(Engine& e, int i);
void OnJoinNodes(Engine& e, int i, const NodesSeen& seen);
void OnJoinContainer(Engine& e, int i, const ContainerSeen& seen);

// companions.cc: what follows the last member
bool OweCompanions(const Engine& e);
void AdvanceCompanions(Engine& e);
// With the nodes of a rollback from the snapshot: Dashboards would write to the empty cluster.
void StopCompanionsEarly(Engine& e);
bool IsStoppingCompanions(const Engine& e);
void ResumeCompanion(Engine& e, int i);
void OnCompanionDone(Engine& e, int i, const Verb& verb, const OperationEnd& end);
void OnCompanionContainer(Engine& e, int i, const ContainerSeen& seen);
void OnCompanionAnswered(Engine& e, int i, const OperationEnd& end);
// RESTORING on its way to an end: true while it has something to do.
bool AdvanceCompanionStart(Engine& e, int i);
void OnCompanionStarted(Engine& e, int i);
// Names of those that do not run the new image by this rollout, comma separated.
std::string CompanionsLeft(const Engine& e);

// gate_step.cc: who of a batch may go on, and how
// True where nothing is heard of the cluster, or refusals only, for longer than it may take.
bool PausesOfSilence(Engine& e, const std::string& error);
// Where the only cluster manager is down nobody says so: its host does, and it goes up.
void LookAtSoleManager(Engine& e, const std::vector<int>& batch);
void OnGateContainer(Engine& e, int i, const ContainerSeen& seen);
// Moves on to the next batch that has something to do; false where there is none: the companions,
// then FINISHING.
bool EnsureGroup(Engine& e);
std::string NamesOf(const Engine& e, const std::vector<int>& members);

// Members that belong to the cluster and are not in it: they count as down.
std::vector<NodeView> Missing(const Engine& e, const ClusterObservation& cluster);

// What of a gate the full stop uses too.
void PassUpgraded(Engine& e, const std::vector<int>& group);
GateVerdict AgentsAreThere(const Engine& e, const std::vector<int>& stopping);

// fresh_cluster.cc: true while there is something to ask of a cluster that began empty.
bool AdvanceFreshCluster(Engine& e);
void OnFreshClusterCall(Engine& e, const Action& action);
void OnFreshClusterHealth(Engine& e, const HealthSeen& seen);
// True where the look was for what comes back there.
bool OnFreshClusterObserved(Engine& e, const World& world);

// finishing.cc
void AdvanceFinishing(Engine& e);
void ReportComparison(Engine& e, const World& world);
void OnFinishingObserved(Engine& e, const Observed& seen);
void OnFinishingCallEnded(Engine& e, const Action& action, const std::string& error);

// preparing.cc records these settings, rolling.cc changes them.
inline constexpr char kAllocation[] = "cluster.routing.allocation.enable";
inline constexpr char kOnlyNewPrimaries[] = "new_primaries";  // see rolling/new_shards.h
inline constexpr char kRebalance[] = "cluster.routing.rebalance.enable";
inline constexpr char kIsmEnabled[] = "plugins.index_state_management.enabled";
inline constexpr char kConcurrency[] = "cluster.routing.allocation.node_concurrent_recoveries";

// restoring.cc
// Leaves whatever runs, puts back what was changed, then enters `after`.
void BeginRestore(Engine& e, Phase after, const std::string& reason);
void AdvanceRestoring(Engine& e);
// Cancels, or forgets, what need not come to its end.
void LeaveWhatCanBeLeft(Engine& e);
void OnRestoringCallEnded(Engine& e, const Action& action, const CallEnded& ended);
void OnRestoringHealth(Engine& e, const HealthSeen& seen);
void OnRestoringSnapshot(Engine& e, const Outstanding& action);
// Says where the cluster takes nothing back before an operator acts: its only manager is down.
std::string SoleManagerDown(const Engine& e);

// pausing.cc
// Adds a hold, restores what was changed, and pauses.
void Pause(Engine& e, const std::string& reason, PauseCause cause = PauseCause::kFailure);
// Restores what was changed, and pauses for the holds that the rollout has.
void PauseForHolds(Engine& e);
// Whether a hold takes effect at this safe point.
bool IsPauseDue(const Engine& e);
// True if so; then the rollout pauses.
bool PausesIfAsked(Engine& e);
// Says that an operator is waited for, and what is not put back yet.
void AwaitOperator(Engine& e, const std::string& error = "");
void AdvancePaused(Engine& e);
void OnPausedCallEnded(Engine& e, const std::string& error);
void TryDebtLater(Engine& e);

// shared_files.cc: one file that names the version of several members
// Where the end of a SetImage or RestoreFile says that the file stays as it is: who runs what it
// names, for the outcome.
void NoteLeftFile(Engine& e, int i, const OperationEnd& end);
// The same of every member and companion, from what is seen.
void AddFilesAhead(Engine& e, const World& world, std::vector<std::string>* lines);
// The revert of a tier 1 rollback returns to two versions.
void AddSharedFilesOfRevert(Engine& e);

// leaving.cc: what a rollout leaves behind, from what is seen
void OnRestoringObserved(Engine& e, const World& world);
// A request whose answer was lost may have changed a setting after it was restored. If the cluster
// cannot show that, the setting is restored again. True if there is such a setting.
bool OwesWhatIsUnsure(Engine& e);
// A line for each stopped member or companion: it was started again, or why it was not.
void AddRestartResults(Engine& e, std::vector<std::string>* lines);
// A line of versions and one for each member that is not in the cluster or differs.
std::vector<std::string> WhoRunsWhat(const Engine& e, const World& world);

// settings.cc
// Puts `wanted` and remembers in the same commit that it may differ from before. Where archived
// settings are in the way they are taken away first; then it has to be called again.
void PutRecorded(Engine& e, const std::string& step, const Settings& wanted,
                 const SettingTexts& transient = {});
// The value that a rollout gives to one of the settings that it records.
std::string RollingValue(const Engine& e, const std::string& name);
// That one, or the one that goes with an exclusion of nodes.
bool IsRollingValue(const Engine& e, const std::string& name,
                    const std::optional<std::string>& value);
// This state may come from a backup, and the rollout may have changed its settings since: from now
// on their rolling values count as its own.
void ClaimRollingValues(Engine& e);
// A call that changes the cluster ended with an error: whether and when it lands is not known.
void NoteLostAnswer(Engine& e);
// The same for a call of the cleanup, unless it is harmless if it lands late.
void NoteFailedCleanup(Engine& e, const Action& call);
// A call that stops the policies has failed and was about to be tried again: it may have landed, or
// may yet. Of a rollout that leaves meanwhile they are owed. Before `attempts` begins anew.
void OwePoliciesOfLostAnswer(Engine& e);
// Waits, before the last look at what is left behind, while such a call may still land.
bool AwaitsLostAnswer(Engine& e);
// A value of ours that shows although it was put back: an earlier call landed late. Marks it
// changed again; false where there is none, or where it was tried often enough.
bool MarkLate(Engine& e, const ClusterObservation& cluster);
// Names of recorded settings that are neither as before nor ours, comma separated.
std::string ForeignSettings(const Engine& e, const ClusterObservation& cluster);

// voting.cc
bool IsManager(const PlannedMember& member);
// Also a node that was down when it was planned, whose roles are therefore unknown.
bool MayBeManager(const PlannedMember& member);
// The node among those that stop whose vote has to go to another one first; empty: none.
std::string VoteToMove(const Engine& e, const ClusterObservation& cluster,
                       const std::set<std::string>& stopping);
void MoveVote(Engine& e, const std::string& node);
// Whether nodes outside `batch` are excluded from voting.
bool OweExclusionsOfOthers(const Engine& e, const std::vector<int>& batch);
// Of one that has another name by now.
bool ExcludesAnother(const Engine& e, const std::string& node);
void ClearExclusions(Engine& e);
void WaitForExclusions(Engine& e);
// The same as MarkLate for exclusions.
bool MarkLateExclusions(Engine& e, const ClusterObservation& cluster);

// rollback.cc
// Remembers which way back there is by what was seen.
void NoteWayBack(Engine& e, const World& world);

// undoing.cc: how a rollback begins
// What is not in the cluster is down already, whoever stopped it.
void NoteWhoIsDown(Engine& e, const World& world);
// The cluster of the cold copies has the settings that the undone rollout had changed before the
// stop, whatever was put back in the one that they replace.
void OweWhatCopiesHold(Engine& e);

// control.cc
// Continues where the rollout paused.
void Resume(Engine& e);
void OnAsked(Engine& e, const Asked& asked);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_ENGINE_H_
