// Chooses from a rollout's actions one command that continues and one that rolls back.
// Declared in actions.h.
#include <optional>

#include "common/base/printed_commands.h"
#include "common/base/words.h"
#include "controller/api/convert/actions.h"
#include "controller/rollout/holds.h"
#include "controller/rollout/rollback/rollback.h"
#include "controller/rollout/route/next_request.h"

namespace drover::api {
namespace {

namespace pb = drover::control::v1;
using rollout::Plan;
using rollout::Rollout;

// Empty if no command with a goal continues this kind of rollout.
std::string GoalCommand(const Plan& plan) {
  const auto request = RequestToContinue(plan);
  return request ? CommandFor(*request) : "";
}

// Whether `drover rollback CLUSTER` means what the action does.
bool IsOfLastUpgrade(const pb::Action& action, const Rollout& rollout,
                     const rollout::UpgradeHistory* history) {
  const Rollout* last = history == nullptr ? &rollout : history->LastUpgrade();
  return last != nullptr && action.command() == printed::RollbackOf(last->id.str());
}

std::optional<pb::Action> WayOn(const pb::Action& action, const Rollout& rollout) {
  const std::string goal = GoalCommand(*rollout.plan);
  switch (action.purpose()) {
    case pb::ACTION_PURPOSE_CONTINUE:
      if (goal.empty() || action.kind() != pb::ACTION_KIND_RESUME || AwaitsApproval(rollout))
        return action;
      return MakeAction(action.purpose(), "Continues it.", goal, action.cost());
    case pb::ACTION_PURPOSE_RETRY:
    case pb::ACTION_PURPOSE_UPGRADE_REMAINING:
    case pb::ACTION_PURPOSE_PLAN_AGAIN: {
      if (goal.empty()) return action;
      if (!HasFailedOnNode(rollout) || rollout.plan->undo || !rollout.plan->ChangesImages() ||
          rollout.plan->request.from_files)
        return MakeAction(action.purpose(), "Goes on.", goal, action.cost());
      const std::string cost = action.purpose() == pb::ACTION_PURPOSE_RETRY && action.has_cost()
                                   ? action.cost()
                                   : "fails again unless the cause is fixed";
      return MakeAction(pb::ACTION_PURPOSE_RETRY, "Tries again.", goal,
                        cost + "; it also takes a fixed image or a newer patch");
    }
    case pb::ACTION_PURPOSE_APPROVE:
    case pb::ACTION_PURPOSE_END_MAINTENANCE:
    case pb::ACTION_PURPOSE_DIAGNOSE:
    case pb::ACTION_PURPOSE_WATCH:
      return action;
    default:
      return std::nullopt;
  }
}

}  // namespace

std::vector<pb::Action> NextSteps(const Rollout& rollout, const rollout::UpgradeHistory* history,
                                  const std::vector<pb::Action>& actions) {
  const Plan& plan = *rollout.plan;
  const std::string roll_back = printed::Rollback(plan.spec.name);
  const bool is_rollback = plan.undo && !plan.Reverts();
  std::optional<pb::Action> on, back, abort;
  bool is_back_first = false;
  for (pb::Action action : actions) {
    if (action.purpose() == pb::ACTION_PURPOSE_ROLL_BACK) {
      if (IsOfLastUpgrade(action, rollout, history)) action.set_command(roll_back);
      std::optional<pb::Action>& step = is_rollback ? on : back;
      if (!step) step = action;
      is_back_first = is_back_first || (!on && !is_rollback);
    } else if (action.purpose() == pb::ACTION_PURPOSE_REVERT) {
      back = action;
    } else if (action.purpose() == pb::ACTION_PURPOSE_ABORT) {
      abort = action;
    } else if (!on) {
      on = WayOn(action, rollout);
    }
  }
  if (!back && abort && rollout.phase == rollout::Phase::kPaused) {
    const bool is_all = plan.ChangesVersion() && !plan.undo && !plan.OfService() &&
                        !plan.request.repair && !NewImageRan(rollout);
    back = is_all ? MakeAction(pb::ACTION_PURPOSE_ROLL_BACK, "Goes back.", roll_back,
                               "ends the upgrade on " + plan.from_version + ", and loses nothing")
                  : abort;
  }
  std::vector<pb::Action> steps;
  if (on) steps.push_back(*on);
  if (back) steps.insert(is_back_first ? steps.begin() : steps.end(), *back);
  return steps;
}

}  // namespace drover::api
