#include "controller/rollout/drain/drain_peers.h"

#include <algorithm>

#include "controller/rollout/control.h"

namespace drover::rollout {
namespace {

// How long one rollout relies on what another has observed.
constexpr Millis kPeerObservationValidFor{15'000};

bool IsRecent(const std::optional<Time>& at, Time now) {
  return at && now - *at <= kPeerObservationValidFor;
}

bool IsEnding(const Rollout& rollout) {
  return HasEnded(rollout.phase) || (rollout.phase == Phase::kRestoring && !IsPausing(rollout));
}

// The hooks of a service run at PENDING.
bool IsPastGate(const Rollout& rollout) {
  return std::ranges::count(rollout.hooks.members, HookStage::kRunning, &MemberHooks::stage) > 0 ||
         std::ranges::none_of(rollout.members,
                              [](const MemberState& m) { return m.step == MemberStep::kPending; });
}

void AddPeer(const Rollout& peer, bool has_action, Time now, DrainPeers* peers) {
  const std::string name = "rollout " + peer.id.str() + " of " + peer.plan->spec.name;
  const auto note = [](std::string* first, const std::string& text) {
    if (first->empty()) *first = text;
  };
  if (peer.drain.stage >= DrainStage::kReleased) {
    peers->released = true;
    return;
  }
  if (IsEnding(peer)) return note(&peers->ended, name + " has ended: " + peer.reason);
  const bool rolls = peer.phase == Phase::kRolling;
  if (!rolls && !peer.holds.empty() && !HoldsNodes(peer)) note(&peers->paused, name);
  if (!rolls || !IsPastGate(peer)) {
    if (!HoldsNodes(peer)) note(&peers->at_gate, name);
    const bool passed = rolls && peer.holds.empty() && IsRecent(peer.drain.gate_passed_at, now);
    if (!passed) note(&peers->not_safe, name);
  }
  const bool final = !has_action && peer.drain.stage == DrainStage::kDrained;
  if (!HoldsNodes(peer) || !(final || IsRecent(peer.drain.confirmed_at, now))) {
    note(&peers->not_held, name);
  }
}

}  // namespace

const DrainRequest* DrainOf(const Rollout& rollout) {
  return rollout.plan->request.drain ? &*rollout.plan->request.drain : nullptr;
}

bool HoldsNodes(const Rollout& rollout) {
  return DrainOf(rollout) != nullptr && !IsEnding(rollout) &&
         std::ranges::all_of(rollout.members,
                             [](const MemberState& m) { return m.step == MemberStep::kHeld; });
}

std::vector<std::string> RunningAgain(const Rollout& rollout, const HostView& host) {
  std::vector<std::string> names;
  for (size_t i = 0; i < rollout.members.size(); ++i) {
    const MemberState& member = rollout.members[i];
    const PlannedMember& planned = rollout.plan->members[i];
    const ProjectView* project = host.Project(planned.project);
    const ServiceView* service = project == nullptr ? nullptr : project->Service(planned.service);
    if (member.step != MemberStep::kHeld || service == nullptr || !service->container) continue;
    const ContainerView& container = *service->container;
    // A report may be from before the stop.
    if ((container.state == "running" || container.state == "restarting") &&
        container.started_at > member.cells[static_cast<size_t>(Cell::kStop)].started_at) {
      names.push_back(planned.name);
    }
  }
  return names;
}

DrainPeers PeersOf(const Rollout& asking, const std::vector<const Rollout*>& peers, Time now) {
  DrainPeers seen;
  const DrainRequest& drain = *DrainOf(asking);
  for (const Rollout* peer : peers) {
    AddPeer(*peer, !drain.action.empty(), now, &seen);
    if (peer->id.str() != drain.rollouts.front()) continue;
    seen.action = peer->drain.action;
    seen.action_result = peer->drain.action_result;
    seen.until = peer->drain.until;
  }
  if (peers.size() + 1 < drain.rollouts.size()) {
    seen.ended = "the rollout of another cluster on " + drain.host + " did not start";
  }
  return seen;
}

bool IsPreparing(const Rollout& rollout) {
  return rollout.drain.stage == DrainStage::kStopping && rollout.phase != Phase::kRolling &&
         !IsEnding(rollout) &&
         std::ranges::none_of(rollout.members, &NodeState::stopped, &MemberState::node);
}

Status CheckActionAllows(const Rollout& first, const Asked& asked) {
  const DrainRequest& drain = *DrainOf(first);
  if (first.drain.action != ActionState::kRunning || first.phase != Phase::kRolling) {
    return OkStatus();
  }
  // An abort is the way out if the host does not come back.
  const bool away = std::ranges::count(first.lost_hosts, drain.host) > 0;
  if (asked.request != Request::kUndrain && (asked.request != Request::kAbort || away)) {
    return OkStatus();
  }
  return FailedPrecondition(drain.host + " is running the action " + drain.action +
                            "; its nodes start when that ends, and the rollout pauses if it times "
                            "out. See drover rollout watch " +
                            first.id.str());
}

bool AppliesToPeer(const Asked& asked, const Rollout& asked_of, const Rollout& peer) {
  if (!asked.campaign.empty() || !asked.skip.empty() || !CanAsk(peer, asked).ok()) return false;
  if (asked.request == Request::kUndrain) return true;
  // Once the host is back, each cluster recovers on its own.
  if (std::max(asked_of.drain.stage, peer.drain.stage) == DrainStage::kReturned) return false;
  if (asked.request == Request::kResume) {
    // It must not count as an approval for another cluster.
    return HasHold(peer, PauseCause::kOperator) || HasHold(peer, PauseCause::kFailure);
  }
  return asked.request == Request::kAbort || asked.request == Request::kPause;
}

}  // namespace drover::rollout
