#include "controller/rollout/phases/interrupting.h"

#include "common/base/printed_commands.h"
#include "controller/rollout/control.h"
#include "controller/rollout/drain/draining.h"
#include "controller/rollout/returning/return_to_service.h"

namespace drover::rollout {
namespace {

// A pause lets the nodes in progress finish as long as one reaches its next step this often.
constexpr Millis kNodeStepGrace{30'000};
constexpr Millis kOtherWaitGrace{5'000};

bool IsInProgress(const MemberState& m) {
  return m.step != MemberStep::kPending && m.step != MemberStep::kDone && !m.skipped;
}

bool IsStoppedInProgress(const MemberState& m) {
  return m.node.stopped() && IsInProgress(m) && m.step != MemberStep::kHeld;
}

bool HostIsChanging(const Engine& e) {
  return std::ranges::any_of(e.r().outstanding, [&e](const Outstanding& o) {
    const auto* start = std::get_if<StartOperation>(&o.action);
    return start != nullptr && !e.Lost(start->order.host) && !IsCancelable(start->order.verb);
  });
}

// No value: a pause has to wait for another event.
std::optional<Time> WhenPauseInterrupts(const Engine& e) {
  // The other clusters on a drained host rely on these nodes staying down; undrain ends that.
  if (HostIsChanging(e) || (StopsToHold(e) && HasStopped(e.r()))) return std::nullopt;
  std::optional<Time> last_step;
  for (int i = 0; i < e.slots(); ++i) {
    const MemberState& m = e.member(i);
    if (!IsInProgress(m)) continue;
    // Its return has stopped it, and no pause would start it. The waits of a return have limits.
    if (m.return_step > ReturnStep::kStop && m.return_step < ReturnStep::kRestored &&
        !e.Lost(e.planned(i).host))
      return {};
    // A container that serves would get its previous image back.
    if (m.wait && m.wait->ends_when == WaitCondition{WaitKind::kServing, kSteadyWait}) return {};
    last_step = std::max(last_step, m.step_since);
  }
  if (last_step) return *last_step + kNodeStepGrace;
  const std::optional<Wait>& wait = e.r().wait;
  const Time since = std::min(wait ? wait->since : e.now(), e.r().progress_at.value_or(e.now()));
  return since + kOtherWaitGrace;
}

// The node that has been down the longest without its agent; -1 if there is none.
int NodeDownWithoutAgent(const Engine& e) {
  int found = -1;
  for (int i = 0; i < e.slots(); ++i) {
    if (!IsStoppedInProgress(e.member(i)) || !e.Lost(e.planned(i).host)) continue;
    if (found < 0 || e.ProgressSince(i) < e.ProgressSince(found)) found = i;
  }
  return found;
}

// Before a pause in the middle of a batch. Its nodes that have failed can still return.
bool ReturnsFailedNodes(Engine& e) {
  const auto may_return = [&e](int other) {
    const auto& failure = e.member(other).failure;
    return failure && failure->aftermath == Aftermath::kSettled && !e.Lost(e.planned(other).host);
  };
  const auto has_failed = [&e](int other) { return e.member(other).failure.has_value(); };
  const std::vector<int> batch = e.Batch();
  const auto failed = std::ranges::count_if(batch, has_failed);
  return e.r().phase == Phase::kRolling && !e.plan().StopsAll() && failed > 0 &&
         failed == std::ranges::count_if(batch, may_return) && AdvanceReturn(e) == Flow::kWait;
}

void PauseWithoutAgent(Engine& e, int i) {
  if (ReturnsFailedNodes(e)) return;
  const PlannedMember& planned = e.planned(i);
  e.r().resume_phase = Phase::kRolling;
  Pause(e, planned.name + " is down, and the agent of " + planned.host +
               " has been disconnected for " + FormatDuration(e.rules().join_timeout));
}

}  // namespace

std::string AdviseOnLostHost(const Rollout& rollout, const std::string& host) {
  const Plan& plan = *rollout.plan;
  if (plan.request.drain || plan.OfService() || rollout.phase != Phase::kRolling) return "";
  std::string text;
  bool has_node = false;
  for (size_t i = 0; i < rollout.members.size(); ++i) {
    if (plan.members[i].host != host || rollout.WasRemoved(plan.members[i])) continue;
    has_node = true;
    if (IsStoppedInProgress(rollout.members[i]))
      text = " Drover waits up to " + FormatDuration(plan.spec.rules.join_timeout) + " for " +
             host + ", and then pauses.";
  }
  // A full-cluster restart cannot do without a node.
  if (!has_node || plan.StopsAll() ||
      std::ranges::count(plan.spec.members, host, &MemberSpec::host) ==
          std::ssize(plan.spec.members))
    return text;
  return text + " If " + host + " is gone for good, " + printed::HowToRetire(plan.spec.name, host);
}

void InterruptWaits(Engine& e) {
  const Phase phase = e.r().phase;
  if (phase != Phase::kSnapshotting && phase != Phase::kPrefetching && phase != Phase::kRolling &&
      phase != Phase::kFinishing) {
    return;
  }
  std::optional<Time> alarm;
  if (const int i = NodeDownWithoutAgent(e); i >= 0) {
    alarm = e.ProgressSince(i) + e.rules().join_timeout;
    if (*alarm <= e.now()) return PauseWithoutAgent(e, i);
    if (std::optional<Wait>& wait = e.member(i).wait;
        wait && wait->ends_when.kind == WaitKind::kAgentConnects)
      wait->until = alarm;
  }
  if (HasHold(e.r(), PauseCause::kOperator)) {
    const std::optional<Time> at = WhenPauseInterrupts(e);
    if (at && *at <= e.now()) {
      if (ReturnsFailedNodes(e)) return;
      // A snapshot that has begun runs on in the cluster, and a resume follows it again.
      if (phase == Phase::kSnapshotting && !e.r().snapshot.state.empty()) e.Drop(kOwnSlot);
      e.r().resume_phase = phase;
      if (e.plan().undo && WaitsFor(e.r().wait, WaitKind::kRefusedRequest))
        return Pause(e, "it was waiting for " + e.r().wait->reason);
      return PauseForHolds(e);
    }
    if (at) alarm = std::min(alarm.value_or(*at), *at);
  }
  e.SetAlarm("interrupt", alarm);
}

}  // namespace drover::rollout
