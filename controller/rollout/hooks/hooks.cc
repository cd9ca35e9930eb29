// The `run` of each `around` hook before a node stops, and the `verify` hooks after it has
// recovered.
#include "controller/rollout/hooks/hooks.h"

#include <algorithm>
#include <utility>

#include "controller/rollout/gate/membership.h"
#include "controller/rollout/hooks/hook_undo.h"

namespace drover::rollout {
namespace {

constexpr Millis kVerifyRetry{5'000};
constexpr int kMaxHookRefusals = 10;

MemberHooks& HooksOf(Engine& e, int i) {
  e.r().hooks.members.resize(e.plan().members.size());
  return e.r().hooks.members[static_cast<size_t>(i)];
}

// A node whose hook has failed stays at that hook's stage.
bool HasFailedHook(Engine& e, int i) {
  const HookStage stage = HooksOf(e, i).stage;
  return e.member(i).step == MemberStep::kFailed &&
         (stage == HookStage::kRunning || stage == HookStage::kVerifying);
}

bool AnyAtStage(Engine& e, const std::vector<int>& batch, HookStage stage) {
  return std::ranges::any_of(
      batch, [&](int i) { return HooksOf(e, i).stage == stage && !HasFailedHook(e, i); });
}

void ForEachUndo(Engine& e, int i, const auto& change) {
  for (PendingUndo& undo : e.r().hooks.pending) {
    if (MemberOf(e, undo) == i) change(undo);
  }
}

// A controller that was restored from a backup comes to the same key.
PendingUndo HookOfMember(const Engine& e, int i, const std::string& name) {
  PendingUndo hook = UndoFor(e.planned(i), name);
  hook.key = e.r().id.str() + "-" + std::to_string(i + 1);
  return hook;
}

// The hook that member `i` is at.
PendingUndo CurrentHook(Engine& e, int i) {
  const MemberHooks& hooks = HooksOf(e, i);
  const HooksSpec& spec = e.plan().spec.hooks;
  const auto& names = hooks.stage == HookStage::kRunning ? spec.around : spec.verify;
  return HookOfMember(e, i, names.at(static_cast<size_t>(hooks.next)));
}

// The undo is committed together with the order. One that is pending already keeps its key.
void OrderRun(Engine& e, int i) {
  PendingUndo hook = CurrentHook(e, i);
  std::erase_if(e.r().hooks.pending, [&hook](const PendingUndo& earlier) {
    if (!IsSameService(earlier, hook) || earlier.hook != hook.hook) return false;
    hook.key = earlier.key;
    hook.unverified = earlier.unverified;
    return true;
  });
  e.r().hooks.pending.push_back(hook);
  HooksOf(e, i).operation = OrderHook(e, hook, HookPart::kRun);
}

void AdvanceHooksOf(Engine& e, int i) {
  MemberHooks& hooks = HooksOf(e, i);
  const bool runs = hooks.stage == HookStage::kRunning;
  if ((!runs && hooks.stage != HookStage::kVerifying) || HasFailedHook(e, i)) return;
  const HooksSpec& spec = e.plan().spec.hooks;
  if (hooks.next == std::ssize(runs ? spec.around : spec.verify)) {
    hooks = {runs ? HookStage::kApplied : HookStage::kVerified};
    return;
  }
  const PendingUndo hook = CurrentHook(e, i);
  if (e.Lost(hook.host) || e.now() < hooks.not_before || HookOrderOf(e.r(), hook) != nullptr)
    return;
  if (runs) return OrderRun(e, i);
  hooks.operation = OrderHook(e, hook, HookPart::kVerify);
}

// A hook must not keep a cluster from being rolled back, nor a node that is down from starting.
bool OnlyWarnsOfHooks(const Engine& e, int i) {
  const bool found_down = !e.plan().OfService() && e.member(i).step == MemberStep::kPending;
  return e.plan().undo || found_down || (e.plan().StopsAll() && e.member(i).node.stopped());
}

void OnHookFailed(Engine& e, int i, const OperationEnd& end) {
  MemberHooks& hooks = HooksOf(e, i);
  const std::string reason = "on " + e.planned(i).host + ", " + end.message;
  if (OnlyWarnsOfHooks(e, i)) {
    const std::string warning = "warning: " + e.planned(i).name + " " + reason;
    e.Say("hook.ignored", warning + "; Drover continues without it", i);
    hooks = {hooks.stage, hooks.next + 1};
    return;
  }
  if (hooks.stage == HookStage::kVerifying) {
    ForEachUndo(e, i, [](PendingUndo& undo) { undo.unverified = true; });
  }
  FailMember(e, i, reason, end.output.empty() ? "" : "the log lines are the hook's output");
  if (std::optional<MemberFailure>& failure = e.member(i).failure) {
    failure->log_lines = end.output;
    failure->aftermath = Aftermath::kSettled;
  }
}

void OnHookEnded(Engine& e, const OperationOrder& order, const OperationEnd& end) {
  const RunHook& verb = std::get<RunHook>(order.verb);
  if (verb.part == HookPart::kUndo) return OnUndoEnded(e, order, end);
  SayHookEnded(e, order, end);
  std::erase_if(e.r().hooks.pending, [&](const PendingUndo& undo) {
    return end.nothing_to_undo && IsOrderFor(order, undo) && undo.hook == verb.name;
  });
  const auto found = std::ranges::find(e.r().hooks.members, order.id, &MemberHooks::operation);
  if (found == e.r().hooks.members.end()) return;  // the rollout has left that batch
  MemberHooks& hooks = *found;
  hooks.operation = OperationId();
  // A run that was cut off ends as FAILED, so one that is passing has never begun.
  const bool passing = IsPassing(end);
  const bool repeats = passing ? ++hooks.refusals < kMaxHookRefusals
                               : verb.part == HookPart::kVerify && ++hooks.failures < kMaxAttempts;
  if (end.state == OperationState::kSucceeded) {
    hooks = {hooks.stage, hooks.next + 1};
  } else if (repeats) {
    hooks.not_before = e.now() + (passing ? kRetryDelay : kVerifyRetry);
  } else {
    OnHookFailed(e, static_cast<int>(found - e.r().hooks.members.begin()), end);
  }
}

void NoteHookTimeouts(Engine& e, const World& world) {
  std::map<std::string, Millis> longest;
  const HooksSpec& spec = e.plan().spec.hooks;
  for (const HostView& host : world.hosts) {
    for (const auto& [name, hook] : host.hooks) {
      if (std::ranges::count(spec.around, name) + std::ranges::count(spec.verify, name) == 0)
        continue;
      longest[name] = std::max(longest[name], hook.timeout);
    }
  }
  for (const auto& [name, timeout] : longest) e.r().hooks.timeouts[name] = timeout;
}

void PauseForHooks(Engine& e, const std::vector<int>& batch) {
  std::string reason;
  bool verified = false;
  for (int i : batch) {
    const std::optional<MemberFailure>& failure = e.member(i).failure;
    if (!HasFailedHook(e, i) || !failure) continue;
    reason += (reason.empty() ? "" : "; ") + e.planned(i).name + ": " + failure->reason;
    verified = failure->step > MemberStep::kStop;
  }
  e.r().resume_phase = Phase::kRolling;
  if (verified) reason += e.steps().on_failure(e);
  for (int i : batch) {
    // A service gets its previous image back, which no hook has rejected.
    if (e.member(i).node.stopped())
      ForEachUndo(e, i, [](PendingUndo& undo) { undo.unverified = false; });
  }
  Pause(e, reason);
}

// A full-cluster restart that resumes goes to STOP without a gate.
bool IsAboutToStop(const Engine& e, int i) {
  const MemberStep step = e.member(i).step;
  return step == MemberStep::kFreeze || (step == MemberStep::kStop && e.plan().StopsAll());
}

// Nodes that failed a `verify` hook stay drained, and the other gates count them as serving.
std::string WhyNoNodeWouldServe(const Engine& e, const std::vector<int>& batch) {
  if (e.plan().undo || e.plan().StopsAll()) return "";
  const auto drained = NodesLeftDrained(e.r());
  auto out = drained;
  for (int i : batch) out.emplace(e.planned(i).name, e.planned(i).host);
  const bool takes_last = !drained.empty() && out.size() > drained.size() &&
                          out.size() >= e.plan().members.size() + e.plan().others.size();
  return takes_last ? "every other node has failed a verify hook and is still drained" : "";
}

}  // namespace

bool OnHookEvent(Engine& e, const EventBody& event) {
  if (const auto* seen = std::get_if<Observed>(&event)) NoteHookTimeouts(e, seen->world);
  const Outstanding* found = std::visit(
      [&e](const auto& body) -> const Outstanding* {
        if constexpr (requires { body.id; }) return e.Find(body.id);
        return nullptr;
      },
      event);
  if (found == nullptr || found->member != kHookSlot) return false;
  const auto* ended = std::get_if<OperationEnded>(&event);
  // Another controller has taken over: the operation is neither failed nor ordered again.
  const bool fenced = ended != nullptr && ended->end.error == OperationErrorCode::kStaleEpoch;
  if (fenced || std::holds_alternative<OperationProgressed>(event)) return true;
  const Outstanding asked = *found;
  e.Take(asked.id);
  const auto* start = std::get_if<StartOperation>(&asked.action);
  if (ended != nullptr && start != nullptr) OnHookEnded(e, start->order, ended->end);
  OnServingSeen(e, asked, event);
  return true;
}

bool AwaitsHooks(Engine& e, const std::vector<int>& batch) {
  if (e.plan().spec.hooks.empty()) return false;
  const bool failed = std::ranges::any_of(batch, [&e](int i) { return HasFailedHook(e, i); });
  if (failed && !AnyAtStage(e, batch, HookStage::kVerifying)) {
    PauseForHooks(e, batch);
    return true;
  }
  for (int i : batch) {
    if (HooksOf(e, i).stage == HookStage::kNone && IsAboutToStop(e, i)) {
      HooksOf(e, i) = {HookStage::kRunning};
    }
    AdvanceHooksOf(e, i);
  }
  for (int i : batch) {
    const HookStage stage = HooksOf(e, i).stage;
    if ((stage != HookStage::kRunning && stage != HookStage::kVerifying) || HasFailedHook(e, i))
      continue;
    WaitForHook(e, CurrentHook(e, i), HookPart::kRun);
    return true;
  }
  // The gate would only fail, and observing a large cluster is expensive.
  const auto is_pending = [&e](int i) { return e.member(i).step == MemberStep::kPending; };
  if (std::ranges::all_of(batch, is_pending) && !e.Busy(kOwnSlot) && AwaitsUndo(e)) return true;
  EndHookWait(e);
  if (failed) return AwaitsHooks(e, batch);
  const auto is_steady = [&e](int i) { return e.member(i).step == MemberStep::kThaw; };
  const bool serves = e.plan().OfService() && std::ranges::all_of(batch, is_steady);
  if (!serves && !AnyAtStage(e, batch, HookStage::kVerified)) return false;
  FinishBatch(e, batch);
  if (e.r().phase == Phase::kRolling) AdvanceRolling(e);
  return true;
}

bool RunsHooksAtGate(Engine& e, const std::vector<int>& nodes) {
  if (e.plan().spec.hooks.around.empty()) return false;
  // An undo can become due while the gate is observed. No hook runs again before it was tried.
  if (AnyAtStage(e, nodes, HookStage::kNone) && HasUntriedUndo(e)) return true;
  for (int i : nodes) {
    if (HooksOf(e, i).stage == HookStage::kNone) HooksOf(e, i) = {HookStage::kRunning};
  }
  return AnyAtStage(e, nodes, HookStage::kRunning);
}

RuleVerdict HooksAllowStop(const StopGate& gate) {
  const Engine& e = gate.e;
  std::string blocking = BlockingUndo(e);
  if (blocking.empty()) blocking = WhyNoNodeWouldServe(e, gate.batch);
  if (!blocking.empty()) return verdict::Wait{{std::move(blocking)}};
  if (!e.plan().OfService() || e.plan().spec.hooks.around.empty()) return verdict::Pass{};
  const std::vector<MemberHooks>& hooks = e.r().hooks.members;
  const auto have_run = [&hooks](int i) {
    const HookStage stage =
        i < std::ssize(hooks) ? hooks[static_cast<size_t>(i)].stage : HookStage::kNone;
    return stage != HookStage::kNone && stage != HookStage::kRunning;
  };
  if (std::ranges::all_of(gate.batch, have_run)) return verdict::Pass{};
  return verdict::DoFirst{[&gate](Engine& engine) { RunsHooksAtGate(engine, gate.batch); }};
}

bool BeginsVerification(Engine& e, const std::vector<int>& batch) {
  if (!e.plan().spec.hooks.verify.empty() && !AnyAtStage(e, batch, HookStage::kVerified)) {
    for (int i : batch) HooksOf(e, i) = {HookStage::kVerifying};
    return true;
  }
  for (int i : batch) {
    // A controller that is gone may have run hooks that this one knows nothing of.
    for (const std::string& name : e.plan().spec.hooks.around) {
      bool pending = false;
      ForEachUndo(e, i, [&](const PendingUndo& undo) { pending = pending || undo.hook == name; });
      if (!pending) e.r().hooks.pending.push_back(HookOfMember(e, i, name));
    }
    ForEachUndo(e, i, [&e](PendingUndo& undo) {
      undo.due_since = undo.next_try = e.now();
      undo.serving = true;
      undo.unverified = false;
    });
  }
  return false;
}

}  // namespace drover::rollout
