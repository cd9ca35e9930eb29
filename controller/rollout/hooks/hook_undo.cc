// The `undo` of hooks. It runs beside whatever else the rollout does, also in a pause and after the
// end: with DROVER_SERVING=no while the node does not serve, and with `yes` once it does.
#include "controller/rollout/hooks/hook_undo.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "controller/rollout/gate/membership.h"
#include "controller/rollout/hooks/hooks.h"
#include "controller/rollout/phases/starting.h"
#include "controller/rollout/planning/services.h"

namespace drover::rollout {
namespace {

constexpr Millis kLongestUndoRetry{60'000};
// A wait for a hook is examined this often although no event comes.
constexpr Millis kHookWaitTick{10'000};

// From 2 seconds to a minute, as time passes.
void RetryUndoLater(const Engine& e, PendingUndo* undo) {
  const Millis age = e.now() - undo->due_since.value_or(e.now());
  undo->next_try = e.now() + std::clamp<Millis>(age / 10, kRetryDelay, kLongestUndoRetry);
  undo->serving.reset();
}

// Whether the rollout is about to stop the node, or is still bringing it back.
bool IsWorkedOn(const Engine& e, int i) {
  if (i < 0) return false;
  const MemberState& m = e.member(i);
  if (e.r().phase == Phase::kRestoring)
    return e.Busy(i) || m.restoring.awaited || StartsAgain(e, m);
  // A node that was done can fail and return, outside its batch.
  const bool runs = e.r().phase == Phase::kRolling || e.r().phase == Phase::kFinishing;
  if (runs && m.return_step != ReturnStep::kNone) return true;
  if (e.r().phase != Phase::kRolling || std::ranges::count(e.Batch(), i) == 0) return false;
  if (m.step != MemberStep::kPending) return true;
  const std::vector<MemberHooks>& all = e.r().hooks.members;
  const HookStage stage = all.empty() ? HookStage::kNone : all[static_cast<size_t>(i)].stage;
  // Its gate has closed again. If that lasts, the node should serve meanwhile.
  const bool lasts = HasWaitedLong(e) && !WaitsFor(e.r().wait, WaitKind::kHook);
  return stage == HookStage::kRunning || (stage == HookStage::kApplied && !lasts);
}

void ReleaseNodes(Engine& e) {
  std::vector<MemberHooks>& members = e.r().hooks.members;
  for (int i = 0; i < std::ssize(members); ++i) {
    MemberHooks& hooks = members[static_cast<size_t>(i)];
    if (hooks.stage == HookStage::kNone) continue;
    if (e.r().phase != Phase::kRolling || !IsWorkedOn(e, i)) hooks = {};
  }
  for (PendingUndo& undo : e.r().hooks.pending) {
    const bool worked_on = IsWorkedOn(e, MemberOf(e, undo));
    if (worked_on || e.Lost(undo.host)) undo.serving.reset();
    if (worked_on) {
      undo.due_since.reset();
    } else if (!undo.due_since) {
      undo.due_since = undo.next_try = e.now();
    }
  }
}

// Nothing is left to do for it until its node serves.
bool IsSettled(const PendingUndo& undo) {
  return undo.left_out && undo.error.empty() && !undo.serving.value_or(false);
}

bool CanBeTried(const Engine& e, const PendingUndo& undo) {
  return undo.due_since && !e.Lost(undo.host) && !(undo.unverified && IsSettled(undo)) &&
         HookOrderOf(e.r(), undo) == nullptr;
}

bool Concerns(const Outstanding& asked, const PendingUndo& undo) {
  const auto* read = std::get_if<ReadContainer>(&asked.action);
  if (read == nullptr) return std::holds_alternative<ReadNodes>(asked.action);
  return IsSameService(*read, undo);
}

bool IsBeingObserved(const Engine& e, const PendingUndo& undo) {
  return std::ranges::any_of(e.r().outstanding, [&undo](const Outstanding& one) {
    return one.member == kHookSlot && Concerns(one, undo);
  });
}

void AskWhetherItServes(Engine& e, const PendingUndo& undo) {
  const std::optional<ServiceSpec>& service = e.plan().spec.service;
  if (!service) {
    e.Do(kHookSlot, "serving", ReadNodes{});
    return;
  }
  e.Do(kHookSlot, "serving",
       ReadContainer{undo.host, undo.project, undo.service, false, AddressOn(*service, undo.host)});
}

// Until a rollback from the snapshot is done with it, a node lacks indexes and refuses its users.
bool AwaitsRestore(const Engine& e, int i) {
  const MemberState& m = e.member(i);
  return e.plan().undo && e.plan().undo->tier == 3 && !HasEnded(e.r().phase) &&
         m.node.volume_changed() && m.step != MemberStep::kDone;
}

bool Serves(const Engine& e, const PendingUndo& undo, const EventBody& seen) {
  if (const auto* one = std::get_if<ContainerSeen>(&seen)) {
    return one->connected && one->container && WhyNotServing(*one->container).empty() &&
           one->no_answer.empty();
  }
  const auto* all = std::get_if<NodesSeen>(&seen);
  if (all == nullptr) return false;
  if (const int i = MemberOf(e, undo); i >= 0) {
    const std::optional<MemberFailure>& failure = e.member(i).failure;
    if (failure && failure->other_data) {
      return std::ranges::count(all->nodes, undo.node_id, &NodeView::id) > 0;
    }
    return !AwaitsRestore(e, i) && NodeOf(e, i, all->nodes) != nullptr;
  }
  return std::ranges::any_of(all->nodes, [&undo](const NodeView& node) {
    return node.id == undo.node_id || node.name == undo.node;
  });
}

void SetHookTimer(Engine& e) {
  std::optional<Time> at;
  const auto wake = [&](Time time) {
    if (time > e.now()) at = std::min(at.value_or(time), time);
  };
  if (WaitsFor(e.r().wait, WaitKind::kHook)) wake(e.now() + kHookWaitTick);
  for (const MemberHooks& hooks : e.r().hooks.members) wake(hooks.not_before);
  for (const PendingUndo& undo : e.r().hooks.pending) {
    if (CanBeTried(e, undo)) wake(undo.next_try);
  }
  bool is_set = false;
  std::erase_if(e.r().outstanding, [&](const Outstanding& one) {
    const auto* timer = std::get_if<SetTimer>(&one.action);
    if (one.member != kHookSlot || timer == nullptr) return false;
    is_set = at && timer->at <= *at;
    return !is_set;
  });
  if (at && !is_set) e.Do(kHookSlot, "hook-timer", SetTimer{*at});
}

// A rollback tries each undo once, and an operator who skips a node has given up on it.
const PendingUndo* FirstBlockingUndo(const Engine& e) {
  for (const PendingUndo& undo : e.r().hooks.pending | std::views::reverse) {
    const int i = MemberOf(e, undo);
    const bool stuck = !undo.error.empty() || e.Lost(undo.host);
    const bool excused = e.plan().undo || (i >= 0 && e.member(i).skipped);
    if (undo.due_since && !IsSettled(undo) && !(stuck && excused)) return &undo;
  }
  return nullptr;
}

const PendingUndo* FirstUntriedUndo(const Engine& e) {
  for (const PendingUndo& undo : e.r().hooks.pending | std::views::reverse) {
    const bool untried = !undo.left_out && undo.error.empty();
    // An earlier rollout's undo may be on a host that this one does not watch.
    const bool own = undo.key.starts_with(e.r().id.str());
    if (own && undo.due_since && untried && !e.Lost(undo.host)) return &undo;
  }
  return nullptr;
}

bool IsWaivedBy(const Asked& asked, const PendingUndo& undo) {
  return undo.due_since && (asked.skip.empty() || asked.skip == undo.node);
}

}  // namespace

void AdvanceUndo(Engine& e) {
  if (e.r().hooks == HookState{} && !e.Busy(kHookSlot)) return;
  ReleaseNodes(e);
  // In reverse, but one that fails does not hold back the others.
  for (PendingUndo& undo : e.r().hooks.pending | std::views::reverse) {
    if (!CanBeTried(e, undo) || e.now() < undo.next_try || IsBeingObserved(e, undo)) continue;
    if (undo.serving) {
      OrderHook(e, undo, HookPart::kUndo);
    } else {
      AskWhetherItServes(e, undo);
    }
  }
  SetHookTimer(e);
  if (HasEnded(e.r().phase) && e.r().hooks.pending.empty()) e.Drop(kHookSlot);
}

bool AwaitsUndo(Engine& e) {
  ReleaseNodes(e);
  const bool restores = e.r().phase == Phase::kRestoring;
  const bool finishes = e.r().phase == Phase::kFinishing;
  const PendingUndo* undo = finishes ? FirstBlockingUndo(e) : FirstUntriedUndo(e);
  if (undo == nullptr || (restores && e.now() > OverdueAt(e))) {
    EndHookWait(e);
    return false;
  }
  WaitForHook(e, *undo, HookPart::kUndo);
  if (finishes && e.Stalled(e.rules().recover_stall)) {
    e.r().resume_phase = Phase::kFinishing;
    Pause(e, "every node is done, but " + BlockingUndo(e));
  }
  return true;
}

bool HasUntriedUndo(const Engine& e) { return FirstUntriedUndo(e) != nullptr; }

std::string BlockingUndo(const Engine& e) {
  const PendingUndo* undo = FirstBlockingUndo(e);
  return undo == nullptr ? "" : DescribePendingUndo(e.r(), *undo);
}

void OnUndoEnded(Engine& e, const OperationOrder& order, const OperationEnd& end) {
  const RunHook& verb = std::get<RunHook>(order.verb);
  std::vector<PendingUndo>& pending = e.r().hooks.pending;
  const auto undo = std::ranges::find_if(pending, [&](const PendingUndo& one) {
    return IsOrderFor(order, one) && one.hook == verb.name;
  });
  if (undo == pending.end()) return;
  const bool ok = end.state == OperationState::kSucceeded;
  // The message of a late order has a new duration in it each time.
  const std::string error = ok               ? ""
                            : IsPassing(end) ? "its agent did not get to finish it"
                                             : end.message;
  if (ok ? !end.nothing_to_undo : error != undo->error) SayHookEnded(e, order, end);
  if (ok && (verb.serving || end.nothing_to_undo)) {
    pending.erase(undo);
    return;
  }
  undo->left_out = ok;
  undo->error = error;
  undo->output = end.output;
  RetryUndoLater(e, &*undo);
}

void OnServingSeen(Engine& e, const Outstanding& asked, const EventBody& seen) {
  for (PendingUndo& undo : e.r().hooks.pending) {
    if (!Concerns(asked, undo) || !CanBeTried(e, undo) || e.now() < undo.next_try) continue;
    undo.serving = !undo.unverified && Serves(e, undo, seen);
    if (IsSettled(undo)) RetryUndoLater(e, &undo);
  }
}

void OnEventAfterEnd(Engine& e, const EventBody& event) {
  if (OnHookEvent(e, event)) return;
  std::vector<std::string>& lost = e.r().lost_hosts;
  const auto lose = [&](const std::string& host) {
    if (!e.Lost(host)) lost.push_back(host);
  };
  if (const auto* gone = std::get_if<AgentLost>(&event)) lose(gone->host);
  const auto* connected = std::get_if<AgentConnected>(&event);
  if (connected != nullptr) std::erase(lost, connected->host);
  const bool recovered = std::holds_alternative<Recovered>(event);
  for (const PendingUndo& undo : e.r().hooks.pending) {
    if (recovered) lose(undo.host);
  }
  for (const Outstanding& one : e.r().outstanding) {
    const auto* start = std::get_if<StartOperation>(&one.action);
    const bool resend =
        start == nullptr ? recovered : connected != nullptr && connected->host == start->order.host;
    if (resend) e.PerformAgain(one);
  }
  const auto* asked = std::get_if<Asked>(&event);
  if (asked != nullptr && asked->request == Request::kWaiveUndo) OnAsked(e, *asked);
  if (asked != nullptr && asked->request == Request::kHandOver) {
    e.Say("hook.handed_over", asked->reason);
    e.r().hooks.pending.clear();
  }
}

void WaiveUndo(Engine& e, const Asked& asked) {
  for (const PendingUndo& undo : e.r().hooks.pending) {
    if (!IsWaivedBy(asked, undo)) continue;
    e.Say("hook.waived", asked.by + " waived " + DescribeHook(undo, HookPart::kUndo), kOwnSlot,
          {{"hook", undo.hook}, {"node", undo.node}, {"by", asked.by}, {"reason", asked.reason}});
    if (const OperationOrder* order = HookOrderOf(e.r(), undo)) e.Take(OperationId(order->id));
  }
  std::erase_if(e.r().hooks.pending,
                [&](const PendingUndo& undo) { return IsWaivedBy(asked, undo); });
}

Status CanWaiveUndo(const Rollout& rollout, const Asked& asked) {
  const auto waived = [&asked](const PendingUndo& undo) { return IsWaivedBy(asked, undo); };
  if (std::ranges::any_of(rollout.hooks.pending, waived)) return OkStatus();
  return FailedPrecondition("rollout " + rollout.id.str() + " has no pending undo" +
                            (asked.skip.empty() ? "" : " for " + asked.skip) +
                            "; see drover rollout show " + rollout.id.str());
}

std::string DescribePendingUndo(const Rollout& rollout, const PendingUndo& undo) {
  const std::string what = DescribeHook(undo, HookPart::kUndo);
  if (std::ranges::count(rollout.lost_hosts, undo.host) > 0)
    return what + " waits for the host's agent";
  if (!undo.error.empty()) return what + " failed and is retried: " + undo.error;
  if (!IsSettled(undo)) return what + " has not finished";
  return what + " has run with DROVER_SERVING=no, and runs again once the node " +
         (undo.unverified ? "passes its verify hooks in a restart or a resumed rollout" : "serves");
}

std::map<std::string, std::string> NodesLeftDrained(const Rollout& rollout) {
  std::map<std::string, std::string> nodes;
  for (const PendingUndo& undo : rollout.hooks.pending) {
    if (undo.unverified) nodes[undo.node] = undo.host;
  }
  return nodes;
}

void InheritUndo(const Rollout& ended, Rollout* next) {
  for (PendingUndo undo : ended.hooks.pending) {
    undo.serving.reset();
    undo.next_try = next->created_at;
    next->hooks.pending.push_back(std::move(undo));
  }
}

}  // namespace drover::rollout
