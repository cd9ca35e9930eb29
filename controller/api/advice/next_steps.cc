#include "controller/api/advice/next_steps.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "common/base/local_state.h"
#include "common/base/printed_commands.h"
#include "common/base/quoting.h"
#include "controller/api/advice/actions.h"
#include "controller/api/advice/costs.h"
#include "controller/model/local_host.h"
#include "controller/rollout/holds.h"
#include "controller/rollout/rollback/choice.h"
#include "controller/rollout/route/next_request.h"

namespace drover::api {
namespace {

namespace pb = drover::control::v1;
using rollout::Plan;
using rollout::PlanRequest;
using rollout::Rollout;

struct Candidate {
  pb::Action action;
  std::optional<PlanRequest> request = std::nullopt;  // if its command asks for a route
};

Candidate Asking(const PlanRequest& request, pb::ActionPurpose purpose, const std::string& text,
                 const std::string& cost = "") {
  return {MakeAction(purpose, text, CommandFor(request), cost), request};
}

// By the cluster's name, if that means the same upgrade.
Candidate StepBack(pb::Action action, const Rollout& rollout,
                   const rollout::UpgradeHistory* history) {
  const Rollout* last = history == nullptr ? &rollout : history->LastUpgrade();
  if (last == nullptr || action.command() != printed::RollbackOf(last->id.str())) return {action};
  PlanRequest request = rollout::RollbackRequest(rollout.plan->spec.name);
  if (rollout.plan->undo) request.waivers = rollout.plan->request.waivers;
  action.set_command(CommandFor(request));
  return {action, request};
}

// The name of a cluster stands for its open rollout.
Candidate ByName(pb::Action action, const std::string& command) {
  action.set_command(command);
  return {action};
}

std::optional<Candidate> StepOn(const pb::Action& action, const Rollout& rollout) {
  const std::optional<PlanRequest> request = RequestToContinue(*rollout.plan);
  switch (action.purpose()) {
    case pb::ACTION_PURPOSE_CONTINUE:
      // The approval follows it.
      if (action.kind() == pb::ACTION_KIND_RESUME &&
          PauseCauseOf(rollout) == rollout::PauseCause::kRule)
        return std::nullopt;
      if (!request || action.kind() != pb::ACTION_KIND_RESUME || AwaitsApproval(rollout))
        return {{action}};
      return Asking(*request, action.purpose(), "Continues it.", action.cost());
    case pb::ACTION_PURPOSE_RETRY:
    case pb::ACTION_PURPOSE_UPGRADE_REMAINING:
    case pb::ACTION_PURPOSE_PLAN_AGAIN: {
      // No route passes these holds.
      if (!request || AwaitsApproval(rollout) || HasHold(rollout, rollout::PauseCause::kCampaign))
        return {{action}};
      if (!HasFailedOnNode(rollout) || rollout.plan->undo || !rollout.plan->ChangesImages() ||
          rollout.plan->request.from_files)
        return Asking(*request, action.purpose(), "Continues it.", action.cost());
      const std::string cost = action.purpose() == pb::ACTION_PURPOSE_RETRY && action.has_cost()
                                   ? action.cost()
                                   : kMayFailAgain;
      return Asking(*request, pb::ACTION_PURPOSE_RETRY, "Tries again.",
                    cost + "; it also takes a fixed image or a newer patch");
    }
    case pb::ACTION_PURPOSE_DIAGNOSE:
      return {{action, rollout::RepairRequest(rollout.plan->spec.name)}};
    case pb::ACTION_PURPOSE_APPROVE:
      return ByName(action, printed::Approve(rollout.plan->spec.name));
    case pb::ACTION_PURPOSE_WATCH:
      return ByName(action, printed::Request("watch", rollout.plan->spec.name));
    case pb::ACTION_PURPOSE_END_MAINTENANCE:
      return {{action}};
    default:
      return std::nullopt;
  }
}

std::vector<Candidate> CandidatesOf(const Rollout& rollout, const rollout::UpgradeHistory* history,
                                    const std::vector<pb::Action>& actions) {
  const Plan& plan = *rollout.plan;
  const bool is_rollback = plan.undo && !plan.Reverts();
  std::optional<Candidate> on, back, abort;
  // To override a denial is possible, but not recommended.
  bool is_back_first = std::ranges::any_of(
      rollout.holds, [](const rollout::Hold& hold) { return !hold.denied_by.empty(); });
  for (const pb::Action& action : actions) {
    if (action.purpose() == pb::ACTION_PURPOSE_ROLL_BACK) {
      std::optional<Candidate>& step = is_rollback ? on : back;
      if (!step) step = StepBack(action, rollout, history);
      is_back_first = is_back_first || (!on && !is_rollback);
    } else if (action.purpose() == pb::ACTION_PURPOSE_REVERT) {
      back = Candidate{action};
    } else if (action.purpose() == pb::ACTION_PURPOSE_ABORT) {
      abort = Candidate{action};
    } else if (!on) {
      on = StepOn(action, rollout);
    }
  }
  if (!back && abort && rollout.phase == rollout::Phase::kPaused) {
    back = NeedsOnlyAbort(rollout) && !plan.OfService() && !plan.request.repair
               ? Asking(rollout::RollbackRequest(plan.spec.name), pb::ACTION_PURPOSE_ROLL_BACK,
                        "Goes back.",
                        CostOfRollback(rollout, rollout::RollbackMethod::kNothingToReplace))
               : abort;
  }
  std::vector<Candidate> steps;
  if (on) steps.push_back(*on);
  if (back) steps.insert(is_back_first ? steps.begin() : steps.end(), *back);
  return steps;
}

pb::Action ActionFor(const PlanRequest& request) {
  if (request.repair)
    return MakeAction(pb::ACTION_PURPOSE_UNSPECIFIED, "To start the nodes.", CommandFor(request));
  const bool goes_back = request.kind == rollout::Kind::kRollback;
  return MakeAction(goes_back ? pb::ACTION_PURPOSE_ROLL_BACK : pb::ACTION_PURPOSE_CONTINUE,
                    goes_back ? "Rolls back the upgrade." : "Continues it.", CommandFor(request));
}

}  // namespace

ActionList NextSteps(const Rollout& rollout, const rollout::UpgradeHistory* history,
                     const std::vector<pb::Action>& actions) {
  ActionList steps;
  for (const Candidate& one : CandidatesOf(rollout, history, actions)) *steps.Add() = one.action;
  return steps;
}

RecordedSteps FindRecordedSteps(const rollout::UpgradeHistory& history, bool is_ending) {
  using enum rollout::RollbackMethod;
  const rollout::LastWork work = FindLastWork(history);
  if (work.rollout == nullptr) return {};
  RecordedSteps recorded{work.progress,
                         NextSteps(*work.rollout, &history, ActionsOf(*work.rollout, &history))};
  for (pb::Action& step : recorded.steps) {
    if (is_ending || step.purpose() != pb::ACTION_PURPOSE_ROLL_BACK) continue;
    const Rollout* upgrade = history.LastUpgrade();
    const auto choice = ChooseRollback(history, upgrade == nullptr ? "" : upgrade->id.str(), 0);
    if (!choice.ok() || choice->method == kReplicas || choice->method == kNothingToReplace)
      step = MakeAction(step.purpose(), "Goes back.", step.command(),
                        "first shows its plan, which says whether it loses writes");
  }
  return recorded;
}

ActionList NextSteps(const rollout::ClusterSpec& spec, const RecordedSteps& recorded,
                     const rollout::ClusterCondition& condition) {
  ActionList steps;
  const auto add = [&steps](const std::string& text, const std::string& command) {
    *steps.Add() = MakeAction(pb::ACTION_PURPOSE_UNSPECIFIED, text, command);
  };
  const std::string& host = condition.lost_host;
  switch (ChooseAdvice(recorded.progress, condition)) {
    case rollout::Advised::kAccess:
      if (!rollout::IsOnLocalHost(spec))
        add("To renew Drover's access.", printed::UpdateCluster(spec.name));
      break;
    case rollout::Advised::kHost:
      if (condition.is_enrolled)
        add("To see whether " + host + " is back.", "drover host show " + ShellWord(host));
      if (spec.members.size() > 1 && host != kLocalHost)
        add("If " + host + " is gone for good.",
            condition.is_enrolled ? printed::RevokeHost(host) : printed::UpdateCluster(spec.name));
      break;
    case rollout::Advised::kWait:
      add("Wait for the nodes that are starting, and then.", "drover status " + spec.name);
      break;
    case rollout::Advised::kRepair:
      *steps.Add() = ActionFor(rollout::RepairRequest(spec.name));
      break;
    case rollout::Advised::kLastWork:
      return recorded.steps;
    case rollout::Advised::kOneVersion:
      *steps.Add() = MakeAction(pb::ACTION_PURPOSE_UPGRADE_REMAINING, "Upgrades the other nodes.",
                                printed::Upgrade(spec.name, condition.newest_of_mixed_versions));
      break;
    case rollout::Advised::kNothing:
      break;
  }
  return steps;
}

ActionList ChoicesOf(const rollout::Route& decision, const rollout::UpgradeHistory& history) {
  std::vector<PlanRequest> open = decision.choices;
  ActionList steps, others;
  const Rollout* rollout = history.Find(decision.choices_of);
  for (const Candidate& one :
       rollout == nullptr ? std::vector<Candidate>()
                          : CandidatesOf(*rollout, &history, ActionsOf(*rollout, &history))) {
    const auto is_it = [&one](const PlanRequest& request) {
      return request.kind == one.request->kind && request.repair == one.request->repair &&
             request.to_version == one.request->to_version && request.image == one.request->image;
    };
    if (!one.request) *others.Add() = one.action;
    if (one.request && std::erase_if(open, is_it) > 0) *steps.Add() = one.action;
  }
  // The route's own choices fit what it has observed, so they come first.
  ActionList all;
  for (const PlanRequest& request : open) *all.Add() = ActionFor(request);
  all.MergeFrom(steps);
  all.MergeFrom(others);
  return all;
}

}  // namespace drover::api
