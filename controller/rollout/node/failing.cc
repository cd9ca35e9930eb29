// A member has failed (opensearch.md M1 steps 13 and 14, M4 tier 0). Its log is read, its container
// looked at: where no container of the new image ever started, the old image may start again on its
// volume; where one did, never. A container that keeps ending or hangs is stopped; a node that has
// not joined, or that is in the cluster, is left as it is. Volumes are never touched.
#include <algorithm>
#include <iterator>

#include "common/health/node_log.h"
#include "controller/rollout/engine.h"
#include "controller/rollout/hooks/hooks.h"
#include "controller/rollout/node/container_requests.h"
#include "controller/rollout/node/failing.h"
#include "controller/rollout/node/kept.h"
#include "controller/rollout/planning/health/node_health.h"
#include "controller/rollout/planning/services.h"

namespace drover::rollout {
namespace {

constexpr int kLogLines = 200;
constexpr size_t kLogLinesKept = 10;

void Settle(Engine& e, int i, const std::string& what) {
  MemberFailure& failure = *e.member(i).failure;
  failure.aftermath = Aftermath::kSettled;
  if (what.empty()) return;
  failure.evidence += (failure.evidence.empty() ? "" : "\n") + what;
  e.Say("member.settled", e.planned(i).name + ": " + what, i);
}

// Nothing may be known of the new image: then it may have run.
bool NeverStarted(const Engine& e, int i, const std::optional<ContainerView>& container) {
  if (!container) return true;
  if (container->started_at == Time{}) return true;
  const PlannedMember& planned = e.planned(i);
  if (HasOldImage(planned, *container)) return true;
  if (planned.from_image == planned.to_image || container->image == planned.to_image) return false;
  const std::string& former = e.member(i).node.former();
  return !former.empty() && container->id == former;
}

// If a node exits before Compose returns, the start itself fails, and no verdict has named a cause.
void NoteEarlyExit(Engine& e, int i, const ContainerView& container) {
  MemberState& m = e.member(i);
  const health::Cause cause = HealthOf(container, e.now()).cause;
  const bool is_of_this_start = container.state == "restarting" || container.id != m.node.former();
  if (m.failure->cause == health::Cause::kNone && m.failure->step == MemberStep::kUp &&
      !e.IsCompanion(i) && is_of_this_start && health::IsFaultOfContainer(cause))
    m.failure->cause = cause;
}

// A node that was stopped or killed, or that still runs, may have logged errors that explain
// nothing.
bool LogExplains(const MemberFailure& failure, const std::vector<std::string>& log) {
  using enum health::Cause;
  if (failure.step < MemberStep::kUp) return false;
  if (health::LogsFailure(log)) return true;
  if (health::LogsStart(log) || health::LogsShutdown(log)) return false;
  // It has exited before Compose returned.
  if (failure.step == MemberStep::kUp) return true;
  const bool has_exited =
      failure.cause == kExited || failure.cause == kRestartLoop || failure.cause == kCrashed;
  return has_exited && !health::ErrorLines(log).empty();
}

}  // namespace

bool IsDown(const ContainerView& container) {
  return container.state == "exited" || container.state == "dead";
}

bool Crashes(const ContainerView& container) {
  return IsDown(container) || container.state == "restarting" || container.restart_count > 0;
}

void DecideWhetherItRan(Engine& e, int i, const std::optional<ContainerView>& container) {
  NoteNewImage(e, i, container);
  MemberState& m = e.member(i);
  if (m.node.new_image() != NewImage::kMaybe) return;
  if (NeverStarted(e, i, container)) {
    m.node.StartDisproved();
    e.Say("member.old_volume",
          e.planned(i).name + ": no container of the new image has started on its volume", i);
  } else {
    m.node.StartConfirmed();
  }
}

void AdvanceFailed(Engine& e, int i) {
  if (e.Busy(i)) return;
  const MemberState& m = e.member(i);
  const PlannedMember& planned = e.planned(i);
  switch (m.failure->aftermath) {
    case Aftermath::kLog:
      e.WaitFor(i, "the last lines of its log", std::nullopt, {WaitKind::kAgentAnswers});
      e.Do(i, "log", ReadLog{planned.host, planned.project, planned.service, kLogLines});
      return;
    case Aftermath::kLook:
      // One that is in the cluster serves: it is left running whatever is wrong with it.
      if (!m.node.stopped()) return Settle(e, i, "");
      e.WaitFor(i, "its container to be inspected", std::nullopt, {WaitKind::kAgentAnswers});
      InspectNode(e, i);
      return;
    case Aftermath::kStop:
      if (AwaitHookBeforeStop(e, i) == Flow::kWait) return;
      // It serves nobody: nothing has to be kept for it to be stopped.
      return OrderStop(e, i, "stop-crashing", {});
    case Aftermath::kSettled:
      return;
  }
}

void OnFailedLog(Engine& e, int i, const LogSeen& seen) {
  MemberState& m = e.member(i);
  if (!m.failure) return;
  m.failure->log_lines = health::ShortenLog(health::WithoutShutdown(seen.lines), kLogLinesKept);
  // The agent reports no cause if it could not read the log in time.
  const bool is_node = !e.IsCompanion(i) && !e.plan().OfService();
  if (is_node && m.failure->root_cause.empty() && LogExplains(*m.failure, seen.lines))
    m.failure->root_cause = health::RootCause(seen.lines);
  if (m.failure->aftermath == Aftermath::kLog) m.failure->aftermath = Aftermath::kLook;
}

std::string NotInspected(const ContainerSeen& seen) {
  if (seen.error.empty()) return "its agent does not answer";
  return "its container could not be inspected (" + seen.error + ")";
}

void OnFailedContainer(Engine& e, int i, const ContainerSeen& seen) {
  MemberState& m = e.member(i);
  if (!seen.connected) {
    if (++m.attempts < kMaxAttempts) return e.RetryLater(i, kRetryDelay);
    m.node.StartConfirmed();
    const char* assumption =
        m.NewImageRan() ? ", so Drover assumes that the new image has run" : "";
    return Settle(e, i, NotInspected(seen) + assumption);
  }
  if (!e.IsCompanion(i)) DecideWhetherItRan(e, i, seen.container);
  m.return_backup.Found(e.r().id, seen.return_backup);
  // What RESTORING starts again. A container of a restart that was made and does not serve would
  // only do the same once more: it waits for the operator's fix.
  const bool restarted = !e.plan().ChangesImages() && m.node.renewed();
  if (!m.NewImageRan() && !restarted && !e.IsCompanion(i)) return Settle(e, i, "");
  if (seen.container && seen.container->state != "created" &&
      HealthOf(seen.container, e.now()).needs_start) {
    NoteEarlyExit(e, i, *seen.container);
    m.failure->aftermath = Aftermath::kStop;
    m.attempts = 0;
    return;
  }
  if (e.IsCompanion(i) && m.failure->step == MemberStep::kJoined && seen.container &&
      seen.container->state == "running")
    m.node.FoundRunning();
  Settle(e, i,
         seen.container ? "its container is " + seen.container->state +
                              " and was left as it is; its volume is kept"
                        : "it has no container; its volume is kept");
}

void OnFailedOperationEnded(Engine& e, int i, const OperationEnd& end) {
  if (end.state == OperationState::kSucceeded) {
    if (e.member(i).failure->other_data) {
      return Settle(e, i, "its container was stopped, so that clients do not write to it");
    }
    e.member(i).crashed = true;
    return Settle(e, i, "its container was stopped; its volume is kept");
  }
  if (++e.member(i).attempts < kMaxAttempts) return e.RetryLater(i, kRetryDelay);
  Settle(e, i, "its container could not be stopped: " + end.message);
}

}  // namespace drover::rollout
