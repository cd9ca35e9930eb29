// Every member down at the same time (opensearch.md M3): for clusters of one or two cluster
// managers, for whoever wants all or nothing, and for the ways back that change volumes everywhere.
// All members are one batch. Data nodes stop before cluster managers; when every member is down its
// volume is copied or changed; when that is done everywhere the images are set; then the cluster
// managers start and, once they have found each other, the others.
#include <algorithm>

#include "common/base/printed_commands.h"
#include "controller/rollout/engine.h"
#include "controller/rollout/full_restart/full_stop.h"
#include "controller/rollout/gate/repeated_checks.h"
#include "controller/rollout/node/container_requests.h"
#include "controller/rollout/node/failing.h"
#include "controller/rollout/node/goals.h"
#include "controller/rollout/node/volumes.h"
#include "controller/rollout/phases/cleanup.h"
#include "controller/rollout/phases/downtime.h"
#include "controller/rollout/planning/gates.h"
#include "controller/rollout/repair/repair_steps.h"
#include "controller/rollout/rollback/late_count.h"
#include "controller/rollout/rollback/revert_plan.h"
#include "controller/rollout/rollback/rollback.h"
#include "controller/rollout/rollback/unmoved_data.h"
#include "controller/rollout/writes/closed_start.h"
#include "controller/rollout/writes/planned_copy.h"

namespace drover::rollout {
namespace {

bool AllPast(const Engine& e, const std::vector<int>& members, MemberStep step) {
  return std::all_of(members.begin(), members.end(),
                     [&](int i) { return e.member(i).step > step; });
}

std::vector<int> Managers(const Engine& e, bool wanted) {
  std::vector<int> members;
  for (int i : e.Batch()) {
    if (IsManager(e.planned(i)) == wanted) members.push_back(i);
  }
  return members;
}

bool MayStart(const Engine& e, int i) {
  if (!AllPast(e, e.Batch(), MemberStep::kSetImage)) return false;
  if (e.member(i).backup.unchecked_since()) return true;  // first it is looked at
  for (int other : e.Batch()) {
    if (e.member(other).backup.unchecked_since()) return false;
  }
  if (MayBeManager(e.planned(i))) return true;
  // A pause may interrupt the wait for the cluster managers, and must not leave the others down.
  const bool waits = e.plan().managers_answer && !HasHold(e.r(), PauseCause::kOperator);
  const MemberStep enough = waits ? MemberStep::kJoined : MemberStep::kUp;
  return AllPast(e, Managers(e, true), enough);
}

// The rollout has begun to take the cluster down, or is there to undo what took it down: whatever
// is seen of it is no reason to wait.
bool GoesOnRegardless(const Engine& e) {
  if (e.plan().undo || e.plan().request.repair) return true;
  return std::any_of(e.r().members.begin(), e.r().members.end(), [](const MemberState& m) {
    return m.node.stopped() || m.NewImageRan() || m.backup.taken();
  });
}

// Whether what the cluster shows is still the data that the rollback replaces. An order to replace
// it proves nothing: it may have failed, and the owner may have started the node since.
bool ShowsDataToReplace(const Engine& e, const World& world) {
  if (!e.plan().undo) return false;
  if (!NewImageRan(e.r())) return true;
  for (int i = 0; i < e.members(); ++i) {
    if (!AwaitsReplacement(e.planned(i), e.member(i))) continue;
    if (!world.cluster_error.empty() || NodeOf(e, i, world.cluster.nodes) != nullptr) return true;
  }
  return false;
}

// Clients may have written while the rollback waited: then the plan's promise does not hold.
RuleVerdict LosesNoMoreThanPlanned(const StopGate& gate) {
  const Engine& e = gate.e;
  if (!ShowsDataToReplace(e, gate.world) || e.plan().undo->KeepsWrites()) return verdict::Pass{};
  if (e.plan().Reverts() && gate.world.cluster_error.empty()) {
    const CheckResult loss = CheckRevertLoss(e.plan(), gate.world);
    if (loss.verdict == Verdict::kBlock) return verdict::Pause{loss.evidence + "; " + loss.remedy};
  }
  const auto was_stopped = [](const MemberState& m) { return m.operated_at.has_value(); };
  if (AwaitsCountOfWrites(e.plan(), gate.world) && std::ranges::none_of(e.r().members, was_stopped))
    return verdict::Wait{{"the writes since the backup cannot be counted now"}};
  const std::string why = WhyNotLossless(e.plan(), e.r().members, gate.world);
  if (why.empty()) return verdict::Pass{};
  return verdict::Pause{why + ". Create a new plan, which shows the loss: " +
                        printed::RollbackOf(e.plan().undo->rollout)};
}

void RecordLoss(Engine& e, const StopGate& gate) {
  DecideClosing(e, gate.world, ShowsDataToReplace(e, gate.world));
  const std::optional<Undo>& undo = e.plan().undo;
  if (!undo || !undo->operations || !gate.world.cluster_error.empty()) return;
  if (!ShowsDataToReplace(e, gate.world)) return;
  e.r().backups.LossCounted(WrittenSince(*undo->operations, gate.world.cluster));
}

// Another controller may have gone further than this one knows. Where it has stopped every member
// nobody is left to answer: the rollout goes on from there.
void SeeHowFar(Engine& e, const std::vector<int>& batch, const World& world) {
  bool all_down = !world.cluster_error.empty();
  for (int i : batch) {
    const PlannedMember& planned = e.planned(i);
    const ServiceView* service = world.Service(planned.host, planned.project, planned.service);
    all_down =
        all_down && service != nullptr && (!service->container || IsDown(*service->container));
    if (service != nullptr) NoteNewImage(e, i, service->container);
  }
  if (!all_down) return;
  e.Say("rollout.down", "every node is already down; the rollout continues from there");
  for (int i : batch) e.member(i).node.FoundDown();
}

// What runs as it is to be stays; everything else goes the whole way, of which each part that was
// done stays done.
void GoOn(Engine& e, const std::vector<int>& batch, const World& world) {
  e.r().progress_at.reset();
  for (int i : batch) {
    if (AdoptRecoveredNode(e, i, world)) continue;
    const NodeView* node = NodeOf(e, i, world.cluster.nodes);
    if (IsDone(e, i, world)) {
      PassUpgraded(e, {i});
    } else {
      if (node != nullptr && !MixesVersions(e)) GiveUpCopies(e, i);
      if (node != nullptr) RecordInterruptedTasks(e, world.cluster);
      e.EnterStep(i, MemberStep::kStop);
    }
  }
  NoteOperationsBeforeStop(e, world);
  BeginDowntime(e, world);
}

bool MayBegin(const Engine& e, int i) {
  switch (e.member(i).step) {
    case MemberStep::kStop:
      return !IsManager(e.planned(i)) || AllPast(e, Managers(e, false), MemberStep::kStop);
    case MemberStep::kCopy:
      return AllPast(e, e.Batch(), MemberStep::kLeft);
    case MemberStep::kSetImage:
      return AllPast(e, e.Batch(), MemberStep::kCopy);
    case MemberStep::kUp:
      return MayStart(e, i) && !IsStoppingCompanions(e);
    default:
      return true;
  }
}

// The backups begin when the last node is down. Those that have waited for it may run again by
// then.
void CheckWaitingNodesAgain(Engine& e) {
  constexpr Millis kCheckHolds{5'000};
  for (const int i : e.Batch()) {
    const MemberState& m = e.member(i);
    const bool waits = m.step == MemberStep::kCopy && !e.Busy(i) && OwesCopy(e, i);
    if (waits && e.now() - m.step_since.value_or(Time{}) > kCheckHolds) {
      e.EnterStep(i, MemberStep::kLeft);
    }
  }
}

// Nobody is there to say that it left. Its host says how far the rollout came: another controller
// may have gone on, and an agent answers a stop of before with its end of then.
void OnStoppedContainer(Engine& e, int i, const ContainerSeen& seen) {
  if (!seen.connected) return AwaitAgent(e, i, "to see what has run on " + e.planned(i).name);
  // In a rollback both images ran before.
  if (!e.plan().undo) NoteNewImage(e, i, seen.container);
  // If it was started after that stop, so may be the nodes that wait for their backup.
  MemberState& m = e.member(i);
  const bool runs_again =
      seen.container && seen.container->state == "running" &&
      seen.container->started_at > m.cells[static_cast<size_t>(Cell::kStop)].started_at;
  if (!runs_again || !OwesCopy(e, i) || ++m.late_stops > kMaxAttempts) {
    CheckWaitingNodesAgain(e);
    return e.EnterStep(i, StepAfterStop(e, i));
  }
  for (int other : e.Batch()) {
    if (other == i || e.member(other).step == MemberStep::kCopy)
      e.EnterStep(other, MemberStep::kStop);
  }
}

void AskWhetherStopped(Engine& e, int i) { ReadLastReport(e, i, "stopped"); }

// By the last report of its host.
bool IsStillTheRunThatWasOrdered(const Engine& e, int i, const World& world) {
  constexpr Millis kClockTolerance{1'000};
  const PlannedMember& planned = e.planned(i);
  const HostView* host = world.Host(planned.host);
  const ProjectView* project =
      host != nullptr && host->connected ? host->Project(planned.project) : nullptr;
  const ServiceView* service = project == nullptr ? nullptr : project->Service(planned.service);
  const std::optional<Time>& ordered = e.member(i).operated_at;
  return service != nullptr && service->container && ordered &&
         service->container->started_at <= *ordered + kClockTolerance;
}

void RecordProgress(Engine& e, const StopGate& gate) {
  if (e.r().backups.outdated() && !MixesVersions(e)) GiveUpCopies(e, gate.batch.front());
  if (!GoesOnRegardless(e)) SeeHowFar(e, gate.batch, gate.world);
}

RuleVerdict HasNotBegun(const StopGate& gate) {
  if (!GoesOnRegardless(gate.e)) return verdict::Pass{};
  return verdict::DoFirst{[&gate](Engine& e) { GoOn(e, gate.batch, gate.world); }};
}

// Nodes that were started by hand have the settings from the stop, so their replicas are
// unassigned.
RuleVerdict AllocationIsRestored(const StopGate& gate) {
  const bool restricted = gate.e.r().cleanup.SettingsToRestore().contains(kAllocation);
  if (!gate.first_pass || !restricted) return verdict::Pass{};
  return verdict::DoFirst{RequestCleanup};
}

RuleVerdict AllNodesAreRecovered(const StopGate& gate) {
  const Engine& e = gate.e;
  const ClusterObservation& cluster = gate.world.cluster;
  GateVerdict verdict = HasRecovered(cluster, e.plan().homeless, Missing(e, cluster));
  for (int i : gate.batch) {
    if (NodeOf(e, i, cluster.nodes) != nullptr) continue;
    verdict.holds = false;
    verdict.reasons.insert(verdict.reasons.begin(), e.planned(i).name + " is not in the cluster");
  }
  return Require(verdict);
}

constexpr GateRule kFullRestartGate[] = {
    {"agents", [](const StopGate& g) { return Require(AgentsAreThere(g.e, g.batch)); }},
    {"repair", RepairStillFits},
    {"writes since the plan", LosesNoMoreThanPlanned, RecordLoss},
    {"progress", nullptr, RecordProgress},
    {"node state", HasNotBegun},
    {"cluster", ClusterAnswers},
    {"allocation", AllocationIsRestored},
    {"shard recovery", AllNodesAreRecovered},
    {"preflight checks", ChecksStillPass}};

}  // namespace

Steps FullRestartSteps() {
  Steps steps = RollingSteps();
  steps.gate = kFullRestartGate;
  steps.may_begin = MayBegin;
  steps.left = {AskWhetherStopped, OnStoppedContainer};
  return steps;
}

bool MixesVersions(const Engine& e) {
  if (!e.plan().StopsAll()) return false;
  return std::any_of(e.r().members.begin(), e.r().members.end(),
                     [](const MemberState& m) { return m.NewImageRan(); });
}

std::string StandsBetween(const Rollout& rollout) {
  if (!rollout.plan->StopsAll() || rollout.plan->request.repair) return "";
  bool changed = false, down = false;
  for (const MemberState& m : rollout.members) {
    changed = changed || m.NewImageRan();
    down = down || m.node.stopped();
  }
  const bool is_between = down && (changed || (rollout.plan->undo && !CanEndAsFound(rollout)));
  const bool lacks_data = LacksSnapshotData(rollout) || OwesOpeningOrCopy(rollout);
  if (!is_between && !lacks_data) return "";
  const std::string id = rollout.id.str();
  std::string text =
      LacksSnapshotData(rollout)
          ? "the nodes run on empty volumes, and the snapshot has not been restored yet. "
      : IsClosed(rollout)
          ? "an abort would leave the nodes closed to clients; the rollback opens them. "
      : lacks_data
          ? "the writes since the backup are not copied yet. "
          : "the cluster is down between two versions, whose nodes would not form one cluster. ";
  if (rollout.phase != Phase::kPaused && rollout.phase != Phase::kRestoring) {
    return text + "To pause it, if it has a safe step before its end: " + printed::Pause(id);
  }
  text += "To continue: " + printed::Resume(id);
  if (!rollout.plan->undo) text += "; or roll back: " + printed::RollbackOf(id);
  if (IsRevertible(rollout)) text += "; or return to the state before: " + printed::Revert(id);
  if (lacks_data) return text;
  if (rollout.plan->undo && !rollout.plan->snapshot.empty()) {
    text += "; or roll back to the snapshot: " + printed::RollbackOf(rollout.plan->undo->rollout) +
            " --tier 3";
  }
  return text + ". If you have started the nodes yourself, abort once they are all in the cluster";
}

void NoteOperationsBeforeStop(Engine& e, const World& world) {
  if (!e.plan().StopsAll() || e.plan().undo || !e.r().backups.name().empty() || MixesVersions(e))
    return;
  e.r().backups.CountedBeforeStop(CountOperations(world));
}

std::optional<OperationCounts> CountOperations(const World& world) {
  if (!world.cluster_error.empty() || !WrittenSince({}, world.cluster)) return std::nullopt;
  OperationCounts operations;
  for (const IndexView& index : world.cluster.indices) {
    if (CountsAsWritten(index)) operations[OperationsKey(index)] = *index.operations;
  }
  AddComparedObjects(world.cluster, &operations);
  return operations;
}

// The operations at the stop are the current ones minus those since the restart. A restart resets a
// node's counters but not the sequence numbers, so this holds only for the first run after the
// backups. After a restore from the snapshot, the same difference gives the snapshot's operations.
void NoteOperations(Engine& e, const World& world) {
  const bool has_restored = e.plan().undo &&
                            (e.plan().undo->tier == 3 || e.r().writes.HasClosedStart()) &&
                            !e.r().backups.operations();
  if (!e.r().backups.CountClosed() && !has_restored) return;
  for (int i = 0; i < e.members(); ++i) {
    if (!IsStillTheRunThatWasOrdered(e, i, world)) return;
  }
  if (e.r().backups.outdated() || !WrittenSince({}, world.cluster)) return;
  std::map<std::string, uint64_t> at_stop;
  for (const IndexView& index : world.cluster.indices) {
    if (!CountsAsWritten(index)) continue;
    at_stop[OperationsKey(index)] =
        *index.operations - std::min(*index.operations, index.new_operations);
  }
  KeepComparedObjects(e.r().backups.operations().value_or(OperationCounts()), &at_stop);
  e.r().backups.Counted(std::move(at_stop));
}

}  // namespace drover::rollout
