#include "controller/rollout/drain/draining.h"

#include <algorithm>
#include <charconv>
#include <cstdint>

#include "common/base/words.h"
#include "controller/rollout/control.h"
#include "controller/rollout/drain/drain_peers.h"
#include "controller/rollout/hooks/hook_undo.h"
#include "controller/rollout/hooks/hooks.h"
#include "controller/rollout/polling.h"

namespace drover::rollout {
namespace {

constexpr Millis kPeerPoll{1'000};
constexpr Millis kLongestPeerPoll{5'000};
constexpr Millis kActionPoll{2'000};
constexpr Millis kHoldPoll{15'000};
// How long nodes stay down for another cluster whose gate has closed again, or for an election.
constexpr Millis kShortPatience{60'000};
// After a controller restart, agents get this long to connect before a hold expires.
constexpr Millis kExpiryGrace{30'000};
constexpr int64_t kRequiredMapCount = 262'144;

const DrainRequest& RequestOf(const Engine& e) { return *DrainOf(e.r()); }

bool IsStopping(const Engine& e) {
  return DrainOf(e.r()) != nullptr && e.r().drain.stage == DrainStage::kStopping;
}

// A pending undo keeps the rollout's own gate closed.
bool HasOpenGate(const Engine& e) { return IsStopping(e) && BlockingUndo(e).empty(); }

bool RunsAction(const Engine& e) { return e.r().id.str() == RequestOf(e).rollouts.front(); }

// What the host lacks to take operations; empty if nothing.
std::string AwaitedOfHost(const Engine& e, const HostView* host) {
  const std::string& name = RequestOf(e).host;
  if (host == nullptr || !host->connected || !host->engine_error.empty() || e.Lost(name)) {
    return "the agent and Docker Engine of " + name;
  }
  return host->cordoned ? "drover host uncordon " + name : "";
}

// Nothing if the agent does not report it.
std::optional<bool> HasMapCount(const HostView& host) {
  const auto found = host.kernel_settings.find("vm.max_map_count");
  if (found == host.kernel_settings.end()) return {};
  const std::string& text = found->second;
  int64_t count = 0;
  if (std::from_chars(text.data(), text.data() + text.size(), count).ec != std::errc()) return {};
  return count >= kRequiredMapCount;
}

// Longer for a large cluster, but often enough for the other rollouts to rely on what was observed.
Millis PeerInterval(const Engine& e) { return std::min(StateInterval(e.plan()), kLongestPeerPoll); }

void PollAgain(Engine& e, const std::string& reason, const WaitCondition& ends_when, Millis delay) {
  e.WaitFor(kOwnSlot, reason, e.r().drain.until, ends_when);
  e.RetryLater(kOwnSlot, std::max(delay, PeerInterval(e)));
}

// RESTORING starts the nodes, and the other rollouts follow.
void GiveUpDrain(Engine& e, const std::string& why) {
  BeginRestore(e, Phase::kFailed, RequestOf(e).host + " was not drained: " + why);
}

// The cluster gets its settings back. The nodes stay down, and the cluster stays reserved.
void PauseHolding(Engine& e, const std::string& why) {
  e.r().resume_phase = Phase::kRolling;
  Pause(e,
        why + "; its nodes are not started until you run drover host undrain " + RequestOf(e).host);
}

bool HasExpired(const Engine& e) {
  const Rollout& r = e.r();
  const bool restarted = r.progress_at && e.now() - *r.progress_at < kExpiryGrace;
  return r.drain.until && e.now() >= *r.drain.until && !restarted;
}

// Why the host must not go although this rollout's nodes are at HELD; empty if it may.
std::string WhyNotSafe(const Engine& e, const World& world, const HostView* host) {
  if (!HoldsNodes(e.r())) return "not every node of " + e.plan().spec.name + " on it has stopped";
  if (!world.drain.paused.empty()) return world.drain.paused + " has paused";
  if (host != nullptr) {
    const std::vector<std::string> running = RunningAgain(e.r(), *host);
    if (!running.empty()) return ListInWords(running) + " started again after the stop";
  }
  if (!world.cluster_error.empty() || e.plan().StopsAll()) return "";
  for (const PlannedMember& other : e.plan().others) {
    if (NodeOf(other, world.cluster.nodes) == nullptr) {
      return other.name + " on " + other.host + " is down too";
    }
  }
  return "";
}

// True once every node on the host is down. Otherwise it has decided what happens next.
bool ConfirmDrained(Engine& e, const World& world, const HostView* host) {
  DrainState& drain = e.r().drain;
  const DrainPeers& peers = world.drain;
  drain.confirmed_at.reset();
  if (const std::string why = WhyNotSafe(e, world, host); !why.empty()) {
    GiveUpDrain(e, why);
    return false;
  }
  std::string awaited = AwaitedOfHost(e, host);
  bool briefly = false;
  // A cluster that has lost another node may have no quorum, and then says nothing about it.
  const bool must_answer = !e.plan().StopsAll() && !RequestOf(e).hides_cluster;
  if (awaited.empty() && must_answer && !world.cluster_error.empty()) {
    awaited = e.plan().spec.name + " to answer without these nodes";
    briefly = true;
  }
  if (awaited.empty()) {
    drain.confirmed_at = e.now();
    drain.had_map_count = HasMapCount(*host).value_or(false) && !e.plan().OfService();
    if (peers.not_held.empty()) {
      e.r().progress_at.reset();
      return true;
    }
    briefly = !peers.at_gate.empty();
    awaited = briefly ? "the stop gate of " + peers.at_gate : peers.not_held + " to stop its nodes";
  }
  const bool stalled = e.Stalled(awaited, kShortPatience);
  drain.until = e.ProgressSince(0) + e.rules().join_timeout;
  if ((briefly && stalled) || e.now() > *drain.until) {
    GiveUpDrain(e, "waited too long for " + awaited +
                       (world.cluster_error.empty() ? "" : " (" + world.cluster_error + ")"));
    return false;
  }
  if (briefly) drain.until = std::min(*drain.until, *e.r().progress_at + kShortPatience);
  PollAgain(e, awaited, {WaitKind::kDrained, RequestOf(e).host}, kPeerPoll);
  return false;
}

void EnterDrained(Engine& e) {
  DrainState& drain = e.r().drain;
  if (drain.stage != DrainStage::kStopping) return;
  const DrainRequest& request = RequestOf(e);
  drain.stage = DrainStage::kDrained;
  drain.drained_at = e.now();
  drain.until.reset();
  if (request.action.empty()) drain.until = e.now() + request.duration;
  e.r().progress_at.reset();
  e.Say("host.drained", "the nodes of " + e.plan().spec.name + " on " + request.host + " are down",
        kOwnSlot, {{"host", request.host}, {"reason", request.reason}});
}

void AwaitUndrain(Engine& e) {
  const DrainRequest& request = RequestOf(e);
  if (HasExpired(e)) {
    return PauseHolding(
        e, "the drain of " + request.host + " expired after " + FormatDuration(request.duration));
  }
  const Millis left = e.r().drain.until.value_or(e.now()) - e.now();
  PollAgain(e, "the maintenance of " + request.host + " to end", {WaitKind::kUndrain, request.host},
            std::clamp(left, kPeerPoll, kHoldPoll));
}

void StartWhenHostIsBack(Engine& e, const World& world) {
  DrainState& drain = e.r().drain;
  const std::string& name = RequestOf(e).host;
  const HostView* host = world.Host(name);
  if (const std::string awaited = AwaitedOfHost(e, host); !awaited.empty()) {
    if (HasExpired(e)) return PauseHolding(e, "waited too long for " + awaited);
    return PollAgain(e, awaited, {WaitKind::kEngine}, kPeerPoll);
  }
  // A reboot loses what `sysctl -w` has set. It pauses only once, as the report may be out of date.
  if (drain.had_map_count && !HasMapCount(*host).value_or(true)) {
    drain.had_map_count = false;
    return PauseHolding(e, "P25: vm.max_map_count of " + name +
                               " is now below 262144; set it with sysctl -w and in /etc/sysctl.d");
  }
  drain.stage = DrainStage::kReturned;
  CheckReturnedHost(e, world);
  drain.until.reset();
  e.r().wait.reset();
  e.r().progress_at.reset();
  for (const int i : e.Batch()) e.EnterStep(i, MemberStep::kUp);
}

void FollowAction(Engine& e, const World& world) {
  const DrainRequest& request = RequestOf(e);
  DrainState& drain = e.r().drain;
  if (RunsAction(e) && drain.action == ActionState::kRunning && HasExpired(e)) {
    drain.action = ActionState::kFailed;
    if (drain.action_result.empty()) {
      drain.action_result =
          request.action + " on " + request.host + " timed out, and " +
          (drain.boot_id.empty() ? "its result is unknown"
                                 : "the host has not come back with a new boot ID");
    }
  }
  if (drain.action == ActionState::kDone) {
    ReleaseDrain(e);
    return StartWhenHostIsBack(e, world);
  }
  if (drain.action == ActionState::kFailed) {
    e.Drop(0);
    return PauseHolding(e, drain.action_result + "; it is not run again");
  }
  PollAgain(e, request.action + " on " + request.host, {WaitKind::kOperation, request.action},
            kActionPoll);
}

}  // namespace

bool StopsToHold(const Engine& e) {
  return DrainOf(e.r()) != nullptr && e.r().drain.stage != DrainStage::kReturned;
}

RuleVerdict DrainGoesOn(const StopGate& gate) {
  const DrainPeers& peers = gate.world.drain;
  if (!IsStopping(gate.e) || (peers.ended.empty() && !peers.released)) return verdict::Pass{};
  return verdict::End{Phase::kAborted, peers.ended.empty()
                                           ? RequestOf(gate.e).host + " was undrained"
                                           : peers.ended};
}

void ForgetDrainGate(Engine& e, const StopGate& gate) {
  if (IsStopping(e) && gate.first_pass) e.r().drain.gate_passed_at.reset();
}

RuleVerdict OtherGatesAreOpen(const StopGate& gate) {
  const Engine& e = gate.e;
  if (!HasOpenGate(e)) return verdict::Pass{};
  // A service passes its gate a second time only after hooks.
  const bool first_pass =
      e.plan().OfService()
          ? std::ranges::count(e.r().hooks.members, HookStage::kApplied, &MemberHooks::stage) == 0
          : gate.first_pass;
  const std::string& awaited = first_pass ? gate.world.drain.not_safe : gate.world.drain.paused;
  if (awaited.empty()) return verdict::Pass{};
  return verdict::WaitForRollout{
      "the stop gate of " + awaited + ", which shares " + RequestOf(e).host, WaitKind::kGate,
      PeerInterval(e)};
}

void RecordDrainGate(Engine& e, const StopGate& /*gate*/) {
  if (HasOpenGate(e)) e.r().drain.gate_passed_at = e.now();
}

bool AdvanceDrain(Engine& e, const std::vector<int>& batch) {
  if (!StopsToHold(e)) return false;
  const auto all_at = [&](MemberStep step) {
    return std::ranges::all_of(batch, [&](int i) { return e.member(i).step == step; });
  };
  for (const int i : batch) {
    const auto& failure = e.member(i).failure;
    if (!failure) continue;
    GiveUpDrain(e, e.planned(i).name + ": " + failure->reason);
    return true;
  }
  // Nodes whose stops came too late pass the gate together again.
  const auto is_pending = [](const MemberState& m) { return m.step == MemberStep::kPending; };
  if (std::ranges::all_of(e.r().members, is_pending) && std::ssize(batch) < e.members()) {
    for (MemberState& member : e.r().members) member.held = false;
    AdvanceRolling(e);
    return true;
  }
  if (!all_at(MemberStep::kHeld)) return false;
  if (!e.Busy(kOwnSlot)) e.Do(kOwnSlot, "held", ObserveWorld::ForGate());
  return true;
}

void OnHeldObserved(Engine& e, const World& world) {
  const DrainRequest& request = RequestOf(e);
  const DrainPeers& peers = world.drain;
  const HostView* host = world.Host(request.host);
  DrainState& drain = e.r().drain;
  if (!RunsAction(e) && !request.action.empty() && drain.stage < DrainStage::kReleased) {
    if (peers.action != ActionState::kNotRun) EnterDrained(e);
    drain.action = peers.action;
    drain.action_result = peers.action_result;
    drain.until = peers.until;
  }
  if (peers.released && drain.stage < DrainStage::kReleased) ReleaseDrain(e);
  if (drain.stage == DrainStage::kReleased) return StartWhenHostIsBack(e, world);
  if (!peers.ended.empty()) return BeginRestore(e, Phase::kAborted, peers.ended);
  if (request.action.empty()) {
    if (drain.stage == DrainStage::kStopping && !ConfirmDrained(e, world, host)) return;
    EnterDrained(e);
    return AwaitUndrain(e);
  }
  if (RunsAction(e)) WatchAction(e, host);
  if (drain.action == ActionState::kNotRun) {
    if (!ConfirmDrained(e, world, host)) return;
    EnterDrained(e);
    const std::string problem = RunsAction(e) ? OrderAction(e, *host) : "";
    if (!problem.empty()) return GiveUpDrain(e, problem);
  }
  FollowAction(e, world);
}

bool OnDrainOperationEnded(Engine& e, int i, const Verb& verb, const OperationEnd& end) {
  if (DrainOf(e.r()) == nullptr) return false;
  const auto* hook = std::get_if<RunHook>(&verb);
  if (hook != nullptr && hook->part == HookPart::kAction) {
    OnActionEnded(e, end);
    return true;
  }
  const auto* up = std::get_if<UpService>(&verb);
  if (up == nullptr || up->former.empty()) return false;
  MemberState& m = e.member(i);
  if (end.error != OperationErrorCode::kUnknownService) return false;
  // So it looks if Docker's own disk is not mounted, and Compose would then create empty volumes.
  m.node.FormerLost();
  FailMember(e, i,
             "its container no longer exists. Check that Docker's data directory and the node's "
             "volumes are there; then drover host undrain " +
                 RequestOf(e).host + " lets Compose create it",
             end.message);
  if (m.failure) {
    m.failure->other_data = true;
    m.failure->aftermath = Aftermath::kSettled;
  }
  return true;
}

void CheckReturnedHost(Engine& e, const World& world) {
  const HostView* host = DrainOf(e.r()) == nullptr ? nullptr : world.Host(RequestOf(e).host);
  if (host == nullptr || !host->connected || !host->engine_error.empty()) return;
  std::string& problem = e.r().drain.host_problem;
  problem =
      host->compose_versions.empty() ? "it has neither docker compose nor docker-compose" : "";
  for (const PlannedMember& member : e.plan().members) {
    const ProjectView* project = host->Project(member.project);
    if (problem.empty() && project != nullptr) problem = project->error;
  }
}

void EndWithNodesDone(Engine& e) {
  const std::string& problem = e.r().drain.host_problem;
  if (e.r().drain.action == ActionState::kFailed)
    e.r().reason = "the nodes are back, but " + e.r().drain.action_result;
  if (problem.empty()) return e.Enter(Phase::kSucceeded);
  e.r().reason = "the nodes are back, but P23 now blocks every rollout on " + RequestOf(e).host +
                 ": " + problem;
  e.Enter(Phase::kFailed);
}

void ReleaseDrain(Engine& e) {
  if (!StopsToHold(e)) return;
  e.r().drain.stage = DrainStage::kReleased;
  e.r().drain.until = e.now() + e.rules().join_timeout;
}

void Undrain(Engine& e, const std::string& by) {
  Rollout& r = e.r();
  if (r.phase == Phase::kRestoring && !IsPausing(r)) return;
  const bool any_down = std::ranges::any_of(r.members, &NodeState::stopped, &MemberState::node);
  if (r.drain.stage == DrainStage::kStopping && !any_down) {
    return BeginRestore(e, Phase::kAborted, "undrained by " + by);
  }
  ReleaseDrain(e);
  std::erase_if(r.holds, [](const Hold& hold) { return hold.cause != PauseCause::kCampaign; });
  const auto runs = [](const Outstanding& o) {
    return o.member != kHookSlot && std::holds_alternative<StartOperation>(o.action);
  };
  if (r.phase == Phase::kPaused || (IsPausing(r) && std::ranges::none_of(r.outstanding, runs))) {
    Resume(e);
  } else if (r.phase == Phase::kRolling && HoldsNodes(r)) {
    std::erase_if(r.outstanding, [](const Outstanding& o) {
      return o.member == kOwnSlot && std::holds_alternative<SetTimer>(o.action);
    });
  }
}

}  // namespace drover::rollout
