#include "tests/simulation/sim_hooks.h"

#include <algorithm>

#include "tests/simulation/promises.h"

namespace drover::simulation {
namespace {

using rollout::HookPart;

const rollout::PendingUndo* PendingOf(const rollout::Rollout& rollout, const std::string& node,
                                      const std::string& hook) {
  for (const rollout::PendingUndo& undo : rollout.hooks.pending) {
    if (undo.node == node && undo.hook == hook) return &undo;
  }
  return nullptr;
}

rollout::OperationEnd HookFailed(const std::string& message) {
  rollout::OperationEnd end;
  end.state = rollout::OperationState::kFailed;
  end.error = rollout::OperationErrorCode::kHookFailed;
  end.message = message;
  return end;
}

}  // namespace

const rollout::RunHook* HookOf(const rollout::Verb& verb) {
  const auto* hook = std::get_if<rollout::RunHook>(&verb);
  return hook != nullptr && hook->part != HookPart::kAction ? hook : nullptr;
}

rollout::OperationEnd SimHooks::Examine(const rollout::RunHook& hook) {
  ever_failed_ = true;
  if (hook.part == HookPart::kRun && found_down_[hook.node]) failed_while_down_.insert(hook.node);
  rollout::OperationEnd end = HookFailed("the agent restarted during hook " + hook.name);
  end.result_unknown = true;
  if (hook.part != HookPart::kRun) end.state = rollout::OperationState::kInterrupted;
  return end;
}

bool SimHooks::Serves(const std::string& node) const {
  return std::ranges::any_of(cluster_.Observe().endpoints, [&node](const auto& endpoint) {
    return endpoint.node_name == node && endpoint.error.empty();
  });
}

bool SimHooks::Exempt(const std::string& node) {
  return promises_.Exempt(Exemption::kHooksTwoControllers,
                          two_controllers_ || inherited_.contains(node));
}

void SimHooks::OnOneController() {
  two_controllers_ = false;
  for (const auto& [key, attempt] : attempt_) inherited_.insert(key.first);
}

void SimHooks::SetFailing(const std::string& node, bool failing) {
  failing_.erase(node);
  if (failing) failing_.insert(node);
}

void SimHooks::OnAction(const rollout::Rollout& committed, const rollout::Outstanding& action) {
  if (committed.plan == nullptr) return;
  const auto* start = std::get_if<rollout::StartOperation>(&action.action);
  if (start == nullptr || committed.plan->spec.hooks.empty()) return;
  const auto member = static_cast<size_t>(action.member);
  // A rollback goes on after a hook that failed or was cut off, and so does a node that was down.
  const bool gated = std::holds_alternative<rollout::StopService>(start->order.verb) &&
                     member < committed.members.size() &&
                     committed.members[member].step == rollout::MemberStep::kStop &&
                     !(committed.plan->undo && ever_failed_) &&
                     !failed_while_down_.contains(committed.plan->members[member].name);
  if (gated && Serves(committed.plan->members[member].name)) gated_stops_.insert(action.id);
  const rollout::RunHook* hook = HookOf(start->order.verb);
  if (hook == nullptr || hook->part == HookPart::kVerify) return;
  for (size_t i = 0; i < committed.members.size(); ++i) {
    if (hook->part != HookPart::kRun || committed.plan->members[i].name != hook->node) continue;
    found_down_[hook->node] = committed.members[i].step == rollout::MemberStep::kPending;
  }
  int& attempt = attempt_[{hook->node, hook->name}];
  if (hook->part == HookPart::kUndo) {
    ++attempt;
  } else if (attempt_of_run_.try_emplace(action.id, attempt).second &&
             PendingOf(committed, hook->node, hook->name) == nullptr) {
    promises_.Violated("hooks: " + action.id.str() + " is ordered, and its undo is not durable");
  }
}

void SimHooks::OnCommitted(const rollout::Rollout& rollout) {
  if (rollout.plan == nullptr) return;
  if (rollout.plan->spec.hooks.empty()) return;
  if (rollout.phase != rollout::Phase::kRolling) {
    for (auto& [key, attempt] : attempt_) ++attempt;
    gated_stops_.clear();
  }
  for (const auto& [node, hook] : applied_) {
    if (PendingOf(rollout, node, hook) != nullptr || Exempt(node)) continue;
    promises_.Violated("hooks: " + hook + " has run for " + node + ", and no undo is pending");
  }
}

rollout::OperationEnd SimHooks::Act(const OperationId& id, const rollout::RunHook& hook,
                                    bool stopped) {
  const Key key = {hook.node, hook.name};
  if (!acted_.insert(id).second) promises_.Violated("7: " + id.str() + " acted twice");
  if (hook.part == HookPart::kRun) {
    if (!ran_.insert({key, attempt_of_run_[id]}).second && !Exempt(hook.node)) {
      promises_.Violated("hooks: " + id.str() + " repeats a run without a resume or an undo");
    }
    applied_.insert(key);
    told_down_.erase(key);
  }
  if (failing_.contains(hook.node)) {
    ever_failed_ = true;
    return HookFailed("hook " + hook.name + " exited with status 1");
  }
  if (hook.part != HookPart::kUndo) return {};
  if (hook.serving && stopped && !Exempt(hook.node)) {
    promises_.Violated("hooks: " + id.str() + " says that a stopped node serves");
  }
  if (hook.serving) applied_.erase(key);
  if (!hook.serving) told_down_.insert(key);
  return {};
}

void SimHooks::OnStop(const OperationId& id, const std::string& node) {
  if (!gated_stops_.contains(id)) return;
  for (const std::string& hook : kSimHooks.around) {
    if (applied_.contains({node, hook}) || Exempt(node)) continue;
    promises_.Violated("hooks: " + id.str() + " stops a serving node without hook " + hook);
  }
}

void SimHooks::CheckEnd(const rollout::Rollout& rollout) {
  for (const auto& [node, hook] : applied_) {
    const rollout::PendingUndo* undo = PendingOf(rollout, node, hook);
    const bool stays_out =
        !Serves(node) || !cluster_.HasManager() || (undo != nullptr && undo->unverified);
    if ((stays_out && told_down_.contains({node, hook})) || Exempt(node)) continue;
    promises_.Violated("hooks: " + hook + " was never undone for " + node);
  }
}

}  // namespace drover::simulation
