#include "controller/rollout/returning/return_to_service.h"

#include <algorithm>

#include "common/base/printed_commands.h"
#include "common/base/words.h"
#include "controller/rollout/gate/booting_node.h"
#include "controller/rollout/hooks/hooks.h"
#include "controller/rollout/node/failing.h"
#include "controller/rollout/node/kept.h"
#include "controller/rollout/planning/health/node_health.h"
#include "controller/rollout/returning/return_rules.h"

namespace drover::rollout {
namespace {

constexpr Millis kCompareLimit{10 * 60'000};
constexpr Millis kRestoreLimit{4 * 3'600'000};
constexpr Millis kComparisonHolds{10'000};
constexpr Millis kLongestWaitForStop{60'000};

// The step of the node that is furthest behind; kNone if no return has begun.
ReturnStep EarliestReturnStep(const Rollout& rollout) {
  ReturnStep earliest = ReturnStep::kNone;
  for (const MemberState& m : rollout.members) {
    if (m.return_step == ReturnStep::kNone) continue;
    if (earliest == ReturnStep::kNone || m.return_step < earliest) earliest = m.return_step;
  }
  return earliest;
}

void EnterReturnStep(Engine& e, int i, ReturnStep step) {
  MemberState& m = e.member(i);
  m.return_step = step;
  m.attempts = 0;
  m.progress_at = e.now();
}

// A restart keeps the data, so it has nothing to compare.
void EnterFirstReturnStep(Engine& e, int i) {
  EnterReturnStep(e, i, e.plan().ChangesVersion() ? ReturnStep::kCompare : ReturnStep::kStop);
}

// In a full-cluster restart this ends the return of all nodes.
void GiveUpReturn(Engine& e, int i, const std::string& why) {
  std::string& obstacle = e.r().returning.obstacle;
  obstacle = obstacle.empty() || e.plan().StopsAll() ? why : obstacle + "; " + why;
  e.member(i).return_step = ReturnStep::kNone;
}

std::string ReturningNodes(const Engine& e) {
  std::vector<std::string> names;
  for (int i = 0; i < e.members(); ++i) {
    if (e.member(i).return_step != ReturnStep::kNone) names.push_back(e.planned(i).name);
  }
  return Joined(names, ", ");
}

std::string ReturnTarget(const Plan& plan) {
  return plan.ChangesVersion() ? plan.from_version : "the previous container";
}

void BeginReturn(Engine& e) {
  for (int i = 0; i < e.members(); ++i) {
    if (!NeedsReturn(e, i)) continue;
    const std::string obstacle = ReturnObstacle(e, i);
    obstacle.empty() ? EnterFirstReturnStep(e, i) : GiveUpReturn(e, i, obstacle);
  }
  const std::string names = ReturningNodes(e);
  if (names.empty()) return;
  LeaveWhatCanBeLeft(e);
  e.Say("rollout.returning",
        (e.plan().StopsAll() ? e.plan().Target() + " did not start" : names + " failed") +
            "; returning to " + ReturnTarget(e.plan()));
}

void OrderReturnStep(Engine& e, int i, bool has_manager) {
  MemberState& m = e.member(i);
  const PlannedMember& node = e.planned(i);
  const bool is_full = e.plan().StopsAll();
  const std::string& backup = is_full ? e.r().backups.name() : m.return_backup.name();
  const NodeUse use = ForbiddenUse(e, has_manager);
  if (m.return_step == ReturnStep::kStop) {
    m.node.FoundDown();
    OrderStop(e, i, "stop-failed", {}, is_full ? std::nullopt : std::optional(kGateHolds));
  } else if (m.return_step < ReturnStep::kCompared) {
    e.Order(i, "compare", CompareVolume{node.service, backup, use}, kCompareLimit);
  } else {
    m.return_step = ReturnStep::kRestore;
    const RestoreVolume volume{node.service, node.data_path, backup, backup + "-failed"};
    e.Order(i, "return", RestoreContainer{volume, node.image_id, !e.plan().ChangesVersion(), use},
            kRestoreLimit);
  }
}

// A restart of the controller and a new connection both reset the time of a step.
bool IsLate(const Engine& e, int i) {
  const std::optional<Wait>& wait = e.member(i).wait;
  return e.Expired(i, kComparisonHolds) || e.Lost(e.planned(i).host) ||
         WaitsFor(wait, WaitKind::kEngine) || WaitsFor(wait, WaitKind::kObservation);
}

bool NeedsObservation(const Engine& e, int i) {
  const ReturnStep step = e.member(i).return_step;
  if (e.plan().StopsAll()) return step == ReturnStep::kStop && IsLate(e, i);
  return e.r().NodeCount() > 1 && (step == ReturnStep::kStop ||
                                   (step >= ReturnStep::kCompared && e.plan().ChangesVersion()));
}

// The stop is late, and somebody may have replaced the failed container with one of the old image.
// Only its start shows whether the data fits that image, so it gets time for that.
void StopUnlessOldImageStarts(Engine& e, int i, const World& world) {
  const MemberState& m = e.member(i);
  const PlannedMember& node = e.planned(i);
  const auto* reported = ReportOf(world, node);
  const ContainerView* container = reported != nullptr && *reported ? &**reported : nullptr;
  const bool is_replaced = container != nullptr && container->state == "running" &&
                           container->id != m.node.former() && HasOldImage(node, *container) &&
                           !MayBeHalfRestored(m);
  if (is_replaced && container->run && container->run->started) {
    e.r().backups.NodeMayHaveRun();
    return GiveUpReturn(e, i, "somebody else has started " + node.name + " on its old image");
  }
  const Time until = e.ProgressSince(i) + kLongestWaitForStop;
  if ((reported != nullptr && !is_replaced) || e.now() > until)
    return OrderReturnStep(e, i, /*has_manager=*/true);
  e.WaitFor(i, node.host + " to report whether " + node.name + " has started", until,
            {WaitKind::kObservation});
  e.RetryLater(i, kRetryDelay);
}

void OnContainerRestored(Engine& e, int i, const OperationEnd& end) {
  MemberState& m = e.member(i);
  const PlannedMember& node = e.planned(i);
  const bool has_data = e.plan().ChangesVersion();
  m.node.BackupRestored(end.container_id);
  if (has_data && m.version == e.plan().Target()) {
    m.version.clear();
    e.r().cleanup.MayHaveChanged(kAllocation);  // the backup has the setting from the stop
  }
  m.crashed = m.half_restored = false;
  // It describes the container that is gone. The events keep it.
  if (m.failure && m.failure->cause != health::Cause::kNone) m.failure->evidence.clear();
  EnterReturnStep(e, i, ReturnStep::kRestored);
  e.plan().StopsAll() ? e.r().backups.Restored(e.r().members) : m.return_backup.Restored();
  if (has_data && (e.plan().StopsAll() || !NewImageRan(e.r()))) e.r().snapshot.outdated = true;
  ReturnState& state = e.r().returning;
  std::vector<std::string> places = {end.aside, end.path};
  std::erase(places, "");
  if (!places.empty()) state.kept.push_back(Joined(places, " and ") + " on " + node.host);
  for (const std::string& file : end.edited_files)
    state.edited_files.push_back(file + " on " + node.host);
  e.Say("member.returned",
        node.name + (has_data ? ": its backup and its previous container are restored"
                              : ": its previous container is restored"),
        i, {{"aside", end.aside}, {"log", end.path}});
}

void OnCompared(Engine& e, int i, const OperationEnd& end) {
  const MemberState& m = e.member(i);
  const std::string& name = e.planned(i).name;
  if (end.added.empty()) {
    return EnterReturnStep(
        e, i, m.return_step == ReturnStep::kCompare ? ReturnStep::kStop : ReturnStep::kCompared);
  }
  if (!e.plan().StopsAll())
    return GiveUpReturn(e, i, name + " has joined since its backup, so it may have taken writes");
  if (m.version != e.plan().Target()) e.r().backups.NodeMayHaveRun();
  GiveUpReturn(e, i, name + " has opened its shards, so clients may have written");
}

// The host may have rebooted, and Docker may have started the failed container again. So the node
// begins again with its first step.
void OnReturnStepFailed(Engine& e, int i, const OperationEnd& end) {
  MemberState& m = e.member(i);
  // A refused request has not begun.
  if (m.return_step == ReturnStep::kRestore && end.state != OperationState::kRefused)
    m.half_restored = !end.intact && e.plan().ChangesVersion();
  const Time since = e.ProgressSince(i);
  if (end.error == OperationErrorCode::kEngineDown && !e.Expired(i, e.rules().join_timeout)) {
    if (m.return_step == ReturnStep::kRestore) m.return_step = ReturnStep::kCompared;
    return RetryWhileEngineIsDown(e, i, end.message, since + e.rules().join_timeout);
  }
  const auto nodes = std::ranges::count_if(
      e.r().members, [](const MemberState& one) { return one.return_step != ReturnStep::kNone; });
  if (end.error == OperationErrorCode::kEngineDown ||
      ++e.r().returning.repetitions > kMaxAttempts * nodes)
    return GiveUpReturn(e, i, e.planned(i).name + ": " + end.message);
  EnterFirstReturnStep(e, i);
  e.RetryLater(i, kRetryDelay);
}

// The old version may have served since the backups, and the new one is not known to have.
bool MayHaveNewerOldData(const Engine& e) {
  const auto& members = e.r().members;
  return e.r().backups.ForRollback(members).outdated &&
         std::ranges::count(members, e.plan().Target(), &MemberState::version) == 0;
}

std::string DescribeRestored(const Engine& e) {
  const std::string& old = e.plan().from_version;
  std::string text;
  if (e.plan().StopsAll()) {
    text = ". Drover has put back the data and containers of " + old + ", and no write was lost";
  } else if (e.plan().ChangesVersion()) {
    text = ". Drover has returned " + ReturningNodes(e) + " to " + old + ", and no write was lost";
  } else {
    text =
        ". Drover has put back the previous container of " + ReturningNodes(e) +
        ". The Compose files are unchanged, so fix the cause before the next `docker compose up`";
  }
  const std::vector<std::string>& edited = e.r().returning.edited_files;
  return edited.empty() ? text : text + ". It cannot undo your edits of " + Joined(edited, ", ");
}

}  // namespace

bool HasReturned(const Rollout& rollout) {
  const auto is_new_again = [&rollout](const MemberState& m) {
    return m.NewImageRan() && (rollout.plan->StopsAll() || m.return_step != ReturnStep::kNone);
  };
  return EarliestReturnStep(rollout) == ReturnStep::kRestored &&
         rollout.returning.obstacle.empty() && std::ranges::none_of(rollout.members, is_new_again);
}

// In a full-cluster restart, all nodes take each step together. Otherwise none waits for another,
// whose host may be lost. A running node is compared before it is stopped, because it may serve
// clients that Drover cannot see.
Flow AdvanceReturn(Engine& e) {
  const std::string& obstacle = e.r().returning.obstacle;
  if (e.plan().returns_to_service && obstacle.empty() &&
      EarliestReturnStep(e.r()) == ReturnStep::kNone)
    BeginReturn(e);
  const auto is_open = [](ReturnStep step) {
    return step != ReturnStep::kNone && step != ReturnStep::kRestored;
  };
  const ReturnStep earliest = EarliestReturnStep(e.r());
  if (!is_open(earliest) || (e.plan().StopsAll() && !obstacle.empty())) return Flow::kProceed;
  for (int i = 0; i < e.members(); ++i) {
    const ReturnStep step = e.member(i).return_step;
    if (!is_open(step) || (e.plan().StopsAll() && step != earliest) || e.Busy(i)) continue;
    if (step == ReturnStep::kStop && AwaitHookBeforeStop(e, i) == Flow::kWait) continue;
    if (NeedsObservation(e, i)) {
      e.Do(i, "may-return", ObserveWorld::ForGate());
    } else {
      OrderReturnStep(e, i, /*has_manager=*/true);
    }
  }
  return Flow::kWait;
}

void OnReturnObserved(Engine& e, int i, const World& world) {
  if (e.plan().StopsAll()) return StopUnlessOldImageStarts(e, i, world);
  const MemberState& m = e.member(i);
  const std::string& name = e.planned(i).name;
  if (const std::string why = ClusterObstacle(e, i, world); !why.empty() && !MayBeHalfRestored(m))
    return GiveUpReturn(e, i, why);
  const Time until = e.ProgressSince(i) + kLongestWaitForStop;
  std::string unsafe = StopObstacle(e, i, world);
  if (!unsafe.empty() && e.now() > until)
    return GiveUpReturn(e, i, name + " may not stop: " + unsafe);
  // In an upgrade, a node that joins ends its return.
  if (unsafe.empty() && !e.plan().ChangesVersion())
    unsafe = WhyAwaitBoot(e, i, world, e.ProgressSince(i));
  if (unsafe.empty()) return OrderReturnStep(e, i, !world.cluster.manager_node_id.empty());
  e.WaitFor(i, "a safe stop: " + name + " may not stop yet: " + unsafe, until, {WaitKind::kGate});
  e.RetryLater(i, kRetryDelay);
}

bool IsPartOfReturn(const MemberState& m, const Verb& verb) {
  return std::holds_alternative<RestoreContainer>(verb) ||
         std::holds_alternative<CompareVolume>(verb) ||
         (std::holds_alternative<StopService>(verb) && m.return_step == ReturnStep::kStop);
}

void OnReturnOperationEnded(Engine& e, int i, const Verb& verb, const OperationEnd& end) {
  if (end.state != OperationState::kSucceeded) return OnReturnStepFailed(e, i, end);
  if (std::holds_alternative<RestoreContainer>(verb)) return OnContainerRestored(e, i, end);
  if (std::holds_alternative<CompareVolume>(verb)) return OnCompared(e, i, end);
  e.member(i).crashed = true;
  EnterReturnStep(e, i,
                  e.plan().ChangesVersion() ? ReturnStep::kCompareAgain : ReturnStep::kCompared);
}

void DropPendingComparisons(Engine& e) {
  std::erase_if(e.r().outstanding, [](const Outstanding& o) {
    const auto* start = std::get_if<StartOperation>(&o.action);
    return start != nullptr && std::holds_alternative<CompareVolume>(start->order.verb);
  });
}

std::string DescribeReturn(Engine& e) {
  const std::string& obstacle = e.r().returning.obstacle;
  if (HasReturned(e.r())) return DescribeRestored(e);
  if (obstacle.empty()) return "";
  std::string text =
      ". Drover did not return to " + ReturnTarget(e.plan()) + " by itself: " + obstacle;
  if (!e.plan().StopsAll() || !MayHaveNewerOldData(e)) return text;
  return text + ". If `" + printed::Repair(e.plan().spec.name) + " --plan` shows that " +
         e.plan().from_version +
         " wrote the data of every node last, start that version yourself and abort; a rollback "
         "would lose what it has written since the backup";
}

bool MayBeHalfRestored(const MemberState& m) {
  return m.half_restored || m.return_step == ReturnStep::kRestore;
}

Flow ResumeReturn(Engine& e) {
  const auto is_unfinished = [](const MemberState& m) {
    return MayBeHalfRestored(m) && !m.skipped;
  };
  const bool continues = std::ranges::any_of(e.r().members, is_unfinished);
  if (!continues) e.r().returning = {};
  e.r().returning.obstacle.clear();
  e.r().returning.repetitions = 0;
  for (int i = 0; i < e.members(); ++i) {
    MemberState& m = e.member(i);
    if (continues && m.return_step == ReturnStep::kRestored) continue;
    const bool returns =
        is_unfinished(m) || (continues && e.plan().StopsAll() && NeedsReturn(e, i));
    m.half_restored = MayBeHalfRestored(m) && e.plan().ChangesVersion();
    m.return_step = ReturnStep::kNone;
    if (returns) EnterFirstReturnStep(e, i);
  }
  return continues ? Flow::kWait : Flow::kProceed;
}

}  // namespace drover::rollout
