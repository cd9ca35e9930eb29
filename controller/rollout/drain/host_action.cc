// The action of a drained host: a reboot, or another command that its policy names. It runs at most
// once.
#include <utility>

#include "controller/rollout/drain/drain_peers.h"
#include "controller/rollout/drain/draining.h"
#include "controller/rollout/planning/drain_plan.h"

namespace drover::rollout {
namespace {

// The order rests on an observation, like a stop.
constexpr Millis kActionBeginsWithin{5'000};
// The agent enforces the action's timeout, and gets this long to report it.
constexpr Millis kActionMargin{30'000};

void EndAction(Engine& e, ActionState state, const std::string& result) {
  const DrainRequest& request = *DrainOf(e.r());
  e.r().drain.action = state;
  e.r().drain.action_result = request.action + " on " + request.host + " " + result;
  e.Say("host.action", e.r().drain.action_result, kOwnSlot,
        {{"host", request.host},
         {"action", request.action},
         {"state", state == ActionState::kDone ? "SUCCEEDED" : "FAILED"}});
}

}  // namespace

std::string OrderAction(Engine& e, const HostView& host) {
  const DrainRequest& request = *DrainOf(e.r());
  if (std::string problem = ActionProblem(host, request.action); !problem.empty()) return problem;
  if (++e.r().attempts > kMaxAttempts) {
    return "the agent did not begin " + request.action + " in time";
  }
  const HookView& action = host.actions.at(request.action);
  DrainState& drain = e.r().drain;
  drain.action = ActionState::kRunning;
  drain.until = e.now() + action.timeout + kActionMargin;
  if (action.reboots) drain.boot_id = host.boot_id;
  StartOperation start;
  start.order.host = host.name;
  RunHook run;
  run.name = request.action;
  run.part = HookPart::kAction;
  start.order.verb = std::move(run);
  start.order.deadline = *drain.until;
  start.order.begin_by = e.now() + kActionBeginsWithin;
  e.Do(0, "action", std::move(start));
  e.Say("host.action", request.action + " on " + host.name + " was requested", kOwnSlot,
        {{"host", host.name}, {"action", request.action}, {"state", "RUNNING"}});
  return "";
}

// Also if the agent says that the action never began: the reboot may have lost its journal.
void WatchAction(Engine& e, const HostView* host) {
  const DrainState& drain = e.r().drain;
  if (drain.boot_id.empty() || drain.action == ActionState::kDone || host == nullptr ||
      !host->connected || host->boot_id.empty() || host->boot_id == drain.boot_id) {
    return;
  }
  e.Drop(0);
  EndAction(e, ActionState::kDone, "is done: the host has a new boot ID");
}

void OnActionEnded(Engine& e, const OperationEnd& end) {
  DrainState& drain = e.r().drain;
  const bool succeeded = end.state == OperationState::kSucceeded;
  const bool too_late =
      end.state == OperationState::kRefused && end.error == OperationErrorCode::kDeadlinePassed;
  if (!end.result_unknown && (too_late || end.state == OperationState::kInterrupted)) {
    drain.action = ActionState::kNotRun;  // it never began, and needs a new observation
    return;
  }
  // The shutdown may have killed the command.
  if (!drain.boot_id.empty() && (succeeded || end.result_unknown)) return;
  if (succeeded) return EndAction(e, ActionState::kDone, "succeeded");
  EndAction(e, ActionState::kFailed, "failed: " + end.message);
}

}  // namespace drover::rollout
