#include "controller/api/convert/next_steps.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "common/base/local_state.h"
#include "common/base/printed_commands.h"
#include "common/base/words.h"
#include "controller/api/convert/actions.h"
#include "controller/api/convert/costs.h"
#include "controller/rollout/holds.h"
#include "controller/rollout/planning/versions/releases.h"
#include "controller/rollout/route/next_request.h"
#include "controller/rollout/route/route.h"

namespace drover::api {
namespace {

namespace pb = drover::control::v1;
using rollout::NodeSituation;
using rollout::Plan;
using rollout::PlanRequest;
using rollout::Rollout;
using rollout::RouteStep;
using rollout::Situation;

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
        return Asking(*request, action.purpose(), "Goes on.", action.cost());
      const std::string cost = action.purpose() == pb::ACTION_PURPOSE_RETRY && action.has_cost()
                                   ? action.cost()
                                   : "may fail again unless the cause is fixed";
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

// Perhaps only after the end of that upgrade.
bool HasFailedOnImageOf(const Rollout& upgrade, const NodeSituation& node) {
  return (node.has_failed || node.has_crashed) && upgrade.plan->ChangesVersion() &&
         NewImageRan(upgrade) &&
         std::ranges::count(upgrade.plan->members, node.image, &rollout::PlannedMember::to_image) >
             0;
}

class Adviser {
 public:
  explicit Adviser(const Situation& now) : now_(now) {}

  // Without `may_refer`, it does not pass on to the steps of another rollout.
  void AddStepsOf(const Rollout& rollout, bool may_refer) {
    std::vector<Candidate> candidates =
        CandidatesOf(rollout, now_.history, ActionsOf(rollout, now_.history));
    if (NeedsRepairFirst(rollout)) {
      Add(MakeAction(pb::ACTION_PURPOSE_UNSPECIFIED, "To start the nodes.",
                     printed::Repair(now_.cluster), CostOfRepair(rollout)));
      std::erase_if(candidates, [](const Candidate& one) {
        return one.action.purpose() != pb::ACTION_PURPOSE_ROLL_BACK;
      });
    }
    for (const Candidate& one : candidates) {
      if (!one.request) {
        Add(one.action);
        continue;
      }
      const rollout::Route route = FindRoute(now_, *one.request, "");
      if (route.step == RouteStep::kDecision) {
        AddChoices(route, *one.request, may_refer);
      } else if (WouldFailCheck(rollout, one, route)) {
        AddUpgradeToNewest(*one.request);
      } else if (route.step != RouteStep::kNone) {
        Add(one.action, *one.request);
      }
    }
  }

  void AddStepsOfCluster() {
    const PlanRequest repair = rollout::RepairRequest(now_.cluster);
    const Rollout* rollback =
        now_.emptied ? now_.history->Find(now_.emptied->rollback) : now_.half_replaced;
    if (const Rollout* first = now_.open != nullptr ? now_.open : rollback)
      return AddStepsOf(*first, /*may_refer=*/true);
    const rollout::Route route = FindRoute(now_, repair, "");
    const bool needs_decision = route.step == RouteStep::kDecision;
    const bool is_mixed = now_.Oldest() != now_.Newest();
    const std::vector<Rollout>& all = now_.history->rollouts();
    // Its ending has given the last advice.
    if (const Rollout* newest = all.empty() ? nullptr : &all.front();
        newest != nullptr &&
        (HasStoppedShort(*newest) ? needs_decision || is_mixed || IsAtFault(*newest) ||
                                        std::ranges::any_of(now_.nodes, &NodeSituation::is_down)
                                  : HasCrashedSince(*newest)))
      AddStepsOf(*newest, /*may_refer=*/true);
    if (!steps_.empty()) return;
    if (needs_decision) return AddChoices(route, repair, /*may_refer=*/true);
    if (now_.upgrade != nullptr && HasStoppedShort(*now_.upgrade) &&
        (is_mixed || IsAtFault(*now_.upgrade)))
      AddStepsOf(*now_.upgrade, /*may_refer=*/true);
    PlanRequest upgrade;
    upgrade.cluster = now_.cluster;
    if (steps_.empty() && is_mixed && std::ranges::none_of(now_.nodes, &NodeSituation::is_down))
      AddUpgradeToNewest(upgrade);
  }

  ActionList Take() { return std::move(steps_); }

 private:
  [[nodiscard]] bool IsAtFault(const Rollout& upgrade) const {
    return std::ranges::any_of(now_.nodes, [&upgrade](const NodeSituation& node) {
      return HasFailedOnImageOf(upgrade, node);
    });
  }

  // A check has refused that image before, no node can be downgraded, and a restart needs nodes of
  // one version.
  [[nodiscard]] bool WouldFailCheck(const Rollout& rollout, const Candidate& one,
                                    const rollout::Route& route) const {
    if (!one.request || !now_.Newest() || one.action.purpose() == pb::ACTION_PURPOSE_ROLL_BACK)
      return false;
    if (rollout.refused == rollout::Refused::kCheck && !one.request->image.empty()) return true;
    if (route.step != RouteStep::kPlan) return false;
    if (one.request->kind == rollout::Kind::kRestart) return now_.Oldest() != now_.Newest();
    const auto target = rollout::ParseVersion(one.request->to_version);
    return target && target < now_.Newest();
  }

  // A node that has only exited gets a repair, which finds out why.
  [[nodiscard]] bool HasCrashedSince(const Rollout& upgrade) const {
    return upgrade.phase == rollout::Phase::kSucceeded && IsAtFault(upgrade) &&
           std::ranges::any_of(now_.nodes, &NodeSituation::has_crashed);
  }

  void AddUpgradeToNewest(PlanRequest request) {
    request.to_version = now_.Newest().value_or(rollout::Version()).ToString();
    request.kind = rollout::Kind::kUpgrade;
    request.members.clear();
    request.image.clear();
    const bool all_have_it = now_.open != nullptr && now_.Oldest() == now_.Newest();
    Add(MakeAction(all_have_it ? pb::ACTION_PURPOSE_CONTINUE : pb::ACTION_PURPOSE_UPGRADE_REMAINING,
                   "Goes on with the newest version that a node has run.", ""),
        request);
  }

  void AddChoices(const rollout::Route& decision, const PlanRequest& request, bool may_refer) {
    if (!decision.lost_host.empty()) AddHostSteps(decision.lost_host);
    if (!decision.newer_version.empty()) AddUpgradeToNewest(request);
    const Rollout* other = now_.history->Find(decision.choices_of);
    if (other != nullptr && may_refer) AddStepsOf(*other, /*may_refer=*/false);
  }

  // A check would block its plan, and no command of Drover's can change that. The check says more.
  [[nodiscard]] std::string OwnersTaskBefore(const PlanRequest& request) const {
    if (request.kind == rollout::Kind::kRollback ||
        FindRoute(now_, request, "").step != RouteStep::kPlan)
      return "";
    if (std::ranges::any_of(now_.nodes, &NodeSituation::has_older_file))
      return "To see which file to correct first.";
    const bool lacks_backup = !now_.has_repository && !request.own_backup;
    return lacks_backup && now_.Oldest() != now_.Newest() ? "To choose a backup first." : "";
  }

  // A version alone does not say what becomes of a tag such as 2.19.4-s3.
  void Add(pb::Action step, PlanRequest request) {
    const bool has_suffix = std::ranges::any_of(now_.nodes, [](const NodeSituation& node) {
      const auto tag = rollout::ParseVersionTag(node.image);
      return tag && !tag->suffix.empty();
    });
    const auto target = rollout::ParseVersion(request.to_version);
    const auto upgraded = std::ranges::find_if(now_.nodes, [&target](const NodeSituation& node) {
      return node.version == target && rollout::VersionOfTag(node.image) == target;
    });
    if (has_suffix && target && upgraded != now_.nodes.end() && request.image.empty() &&
        !request.from_files)
      request.image = upgraded->image;
    const auto has_owners_build = [&target](const NodeSituation& node) {
      return target && node.version == target && !node.is_down && !node.has_crashed &&
             node.planned != nullptr && node.image != node.planned->to_image &&
             node.image != node.planned->from_image && node.image == node.file_image;
    };
    // It works, so the one that has failed must not replace it.
    if (const auto fixed = std::ranges::find_if(now_.nodes, has_owners_build);
        fixed != now_.nodes.end() && step.purpose() == pb::ACTION_PURPOSE_RETRY &&
        !request.from_files) {
      request.image = fixed->image;
      step = MakeAction(pb::ACTION_PURPOSE_CONTINUE, "Goes on with the image that runs.", "");
    }
    if (request.kind == rollout::Kind::kRollback &&
        step.purpose() == pb::ACTION_PURPOSE_ROLL_BACK && now_.upgrade != nullptr &&
        now_.rollback == rollout::RollbackMethod::kUnknown)
      step.set_cost(CostOfRollback(*now_.upgrade, rollout::RollbackMethod::kUnknown));
    if (const std::string task = OwnersTaskBefore(request); !task.empty())
      Add(MakeAction(pb::ACTION_PURPOSE_UNSPECIFIED, task, CommandFor(request) + " --dry-run"));
    step.set_command(CommandFor(request));
    Add(step);
  }

  void Add(const pb::Action& step) {
    if (std::ranges::count(steps_, step.command(), &pb::Action::command) == 0) *steps_.Add() = step;
  }

  // Search comes back sooner that way than by another attempt at the rollout.
  [[nodiscard]] bool NeedsRepairFirst(const Rollout& rollout) const {
    const auto needs_start = [&](const NodeSituation& node) {
      const auto has_installed_it = [&node](const Rollout& one) {
        return HasFailedOnImageOf(one, node);
      };
      const bool crashes_since_upgrade =
          node.has_crashed && std::ranges::any_of(now_.history->rollouts(), has_installed_it);
      return node.is_down && !crashes_since_upgrade && !HasFailedOnImageOf(rollout, node);
    };
    // The route of a rollback starts them.
    const bool is_rolling_back = now_.emptied || (rollout.plan->undo && !rollout.plan->Reverts() &&
                                                  !HasEnded(rollout.phase));
    return !is_rolling_back && !rollout.plan->request.repair && now_.half_replaced == nullptr &&
           std::ranges::any_of(now_.nodes, needs_start) &&
           FindRoute(now_, rollout::RepairRequest(now_.cluster), "").step == RouteStep::kRepair;
  }

  [[nodiscard]] std::string CostOfRepair(const Rollout& rollout) const {
    std::vector<std::string> costs;
    if (now_.open != nullptr) costs.emplace_back("ends the open rollout");
    // A cluster that is down starts on one version.
    if (!now_.answers && rollout.plan->ChangesVersion() && NewImageRan(rollout) &&
        !std::ranges::all_of(rollout.members, &rollout::MemberState::NewImageRan))
      costs.emplace_back("may upgrade the other nodes, so a later rollback would lose writes");
    return Joined(costs, ", and ");
  }

  void AddHostSteps(const std::string& host) {
    const bool is_enrolled = std::ranges::any_of(now_.nodes, [&host](const NodeSituation& node) {
      return node.member.host == host && node.is_enrolled;
    });
    if (is_enrolled)
      Add(MakeAction(pb::ACTION_PURPOSE_UNSPECIFIED, "To see whether " + host + " is back.",
                     "drover host show " + ShellWord(host)));
    if (now_.nodes.size() == 1 || host == kLocalHost) return;
    Add(MakeAction(pb::ACTION_PURPOSE_UNSPECIFIED, "If " + host + " is gone for good.",
                   is_enrolled ? printed::RevokeHost(host) : printed::UpdateCluster(now_.cluster)));
  }

  const Situation& now_;
  ActionList steps_;
};

}  // namespace

ActionList NextSteps(const Rollout& rollout, const rollout::UpgradeHistory* history,
                     const std::vector<pb::Action>& actions) {
  ActionList steps;
  for (const Candidate& one : CandidatesOf(rollout, history, actions)) *steps.Add() = one.action;
  return steps;
}

ActionList NextSteps(const Rollout& rollout, const Situation& now) {
  Adviser adviser(now);
  adviser.AddStepsOf(rollout, /*may_refer=*/true);
  return adviser.Take();
}

ActionList NextSteps(const Situation& now) {
  Adviser adviser(now);
  adviser.AddStepsOfCluster();
  return adviser.Take();
}

}  // namespace drover::api
