// Ordering a hook, waiting for it and reporting its end.
#include <array>
#include <chrono>
#include <map>

#include "controller/rollout/gate/membership.h"
#include "controller/rollout/hooks/hooks.h"

namespace drover::rollout {
namespace {

// An order rests on what was true when it was given, such as whether the node serves.
constexpr Millis kHookBeginsWithin{30'000};
// If no host has reported it. The agent applies the real one.
constexpr Millis kAssumedHookTimeout = std::chrono::minutes(1);

const char* NameOfPart(HookPart part) {
  constexpr std::array kNames = {"run", "undo", "verify", "action"};
  return kNames.at(static_cast<size_t>(part));
}

}  // namespace

PendingUndo UndoFor(const PlannedMember& member, const std::string& hook) {
  return {.hook = hook,
          .node = member.name,
          .node_id = member.node_id,
          .host = member.host,
          .project = member.project,
          .service = member.service};
}

bool IsOrderFor(const OperationOrder& order, const PendingUndo& node) {
  const auto* hook = std::get_if<RunHook>(&order.verb);
  return hook != nullptr && order.host == node.host && order.project == node.project &&
         hook->service == node.service;
}

int MemberOf(const Engine& e, const PendingUndo& node) {
  for (int i = 0; i < e.members(); ++i) {
    if (IsSameService(e.planned(i), node)) return i;
  }
  return -1;
}

const OperationOrder* HookOrderOf(const Rollout& rollout, const PendingUndo& node) {
  for (const Outstanding& one : rollout.outstanding) {
    const auto* start = std::get_if<StartOperation>(&one.action);
    if (one.member == kHookSlot && start != nullptr && IsOrderFor(start->order, node)) {
      return &start->order;
    }
  }
  return nullptr;
}

OperationId OrderHook(Engine& e, const PendingUndo& hook, HookPart part) {
  const auto known = e.r().hooks.timeouts.find(hook.hook);
  const Millis timeout = known == e.r().hooks.timeouts.end() ? kAssumedHookTimeout : known->second;
  StartOperation start;
  start.order.host = hook.host;
  start.order.project = hook.project;
  start.order.verb = RunHook{hook.hook,    part,     e.plan().spec.name,          hook.node,
                             hook.service, hook.key, hook.serving.value_or(false)};
  start.order.begin_by = e.now() + kHookBeginsWithin;
  start.order.deadline = e.now() + kHookBeginsWithin + timeout;
  return e.Do(kHookSlot, hook.node + "/hook-" + NameOfPart(part), std::move(start));
}

std::string DescribeHook(const PendingUndo& hook, HookPart part) {
  return std::string(part == HookPart::kUndo ? "the undo of " : "") + "hook " + hook.hook +
         " for " + hook.node + " on " + hook.host;
}

void WaitForHook(Engine& e, const PendingUndo& hook, HookPart part) {
  const std::string what = DescribeHook(hook, part);
  std::string reason = what + (hook.error.empty() ? "" : ": " + hook.error);
  std::optional<Time> until;
  if (e.Lost(hook.host)) {
    reason = what + ", whose agent is not connected";
  } else if (const OperationOrder* order = HookOrderOf(e.r(), hook)) {
    until = order->deadline;
  }
  e.WaitFor(kOwnSlot, reason, until, {WaitKind::kHook, what});
}

Flow AwaitHookBeforeStop(Engine& e, int i) {
  const PlannedMember& node = e.planned(i);
  const OperationOrder* order = HookOrderOf(e.r(), UndoFor(node, ""));
  if (order == nullptr || e.Lost(node.host)) {
    EndHookWait(e);
    return Flow::kProceed;
  }
  const RunHook& hook = std::get<RunHook>(order->verb);
  WaitForHook(e, UndoFor(node, hook.name), hook.part);
  return Flow::kWait;
}

void EndHookWait(Engine& e) {
  if (WaitsFor(e.r().wait, WaitKind::kHook)) e.r().wait.reset();
}

// Never the command's output: viewers read events.
void SayHookEnded(Engine& e, const OperationOrder& order, const OperationEnd& end) {
  const RunHook& hook = std::get<RunHook>(order.verb);
  const bool ok = end.state == OperationState::kSucceeded;
  std::map<std::string, std::string> fields = {{"hook", hook.name},
                                               {"part", NameOfPart(hook.part)},
                                               {"operation", order.id.str()},
                                               {"state", ok ? "SUCCEEDED" : "FAILED"}};
  std::string done = "hook " + hook.name + " done";
  if (hook.part == HookPart::kUndo) {
    fields["serving"] = hook.serving ? "yes" : "no";
    done = "hook " + hook.name + " undone" + (hook.serving ? "" : " with DROVER_SERVING=no");
  }
  const int i =
      MemberOf(e, {.host = order.host, .project = order.project, .service = hook.service});
  e.Say("hook.ended", hook.node + ": " + (ok ? done : end.message), i < 0 ? kOwnSlot : i,
        std::move(fields));
}

}  // namespace drover::rollout
