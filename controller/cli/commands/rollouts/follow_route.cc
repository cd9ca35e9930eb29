#include "controller/cli/commands/rollouts/follow_route.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "common/base/printed_commands.h"
#include "controller/cli/commands/campaigns/campaign.h"
#include "controller/cli/commands/clusters/cluster_now.h"
#include "controller/cli/commands/rollouts/repair.h"
#include "controller/cli/local/calls.h"
#include "controller/cli/local/planning.h"
#include "controller/cli/render/short/short_ending.h"
#include "controller/cli/render/text.h"
#include "controller/cli/watch/watch.h"

namespace drover::cli {
namespace {

using RouteStub = v1::RolloutService::Stub;

class RouteFollower {
 public:
  RouteFollower(Session& session, const PlanArgs& args, const RoutedCommand& command)
      : session_(session), args_(args), command_(command) {}

  Exit Run() {
    const Exit exit = TakeSteps();
    // A rollback that has no plan exits with 1, which would say that nothing was changed.
    const bool has_no_plan = exit == Exit::kError && IsRollback() &&
                             route_.step() == v1::ROUTE_STEP_PLAN && !route_.has_rollout();
    if ((exit != Exit::kRefused && !has_no_plan) || !has_changed_) return exit;
    session_.Say("Only the last step was refused. What Drover did before it remains.", Tone::kWarn);
    return Exit::kPartlyUpgraded;
  }

 private:
  Exit TakeSteps() {
    bool has_gone_back = false;
    for (Exit exit = Exit::kOk;; session_.Explain({Line()})) {
      const grpc::Status status =
          session_.Call(session_.connection().rollouts(), &RouteStub::FindRoute, command_.request,
                        route_, kPlanTimeout);
      if (status.error_code() == grpc::StatusCode::UNAVAILABLE ||
          status.error_code() == grpc::StatusCode::DEADLINE_EXCEEDED)
        return session_.Fail(status);
      // The plan reports any other error.
      if (!status.ok()) return has_gone_back ? exit : command_.plan(nullptr, is_first_);
      if (route_.has_rollout()) session_.NameByCluster(route_.rollout());
      if (args_.dry_run) return ShowStep();
      // Only stopped nodes are left to start. Another plan would undo an earlier upgrade.
      if (has_gone_back && (route_.step() != v1::ROUTE_STEP_REPAIR || !IsAllowed())) return exit;
      if (!IsAllowed()) return WithoutConsent();
      if (route_.is_preliminary() && !IsNewStep()) {
        session_.Fail("the last step has not lasted: " + route_.text());
        return exit == Exit::kOk || exit == Exit::kProblems ? Exit::kFailed : exit;
      }
      exit = TakeStep();
      is_first_ = false;
      has_gone_back = has_gone_back || (IsRollback() && route_.step() == v1::ROUTE_STEP_PLAN);
      if (!route_.is_preliminary() || !LetsContinue(exit)) return exit;
      has_changed_ = has_changed_ || route_.step() != v1::ROUTE_STEP_ATTACH;
    }
  }

  // Nodes on a faulty build fail one after another, and each may need its repair.
  bool IsNewStep() {
    const size_t before = taken_.size();
    taken_.emplace(route_.step(), "");
    for (const std::string& node : route_.members()) taken_.emplace(route_.step(), node);
    return taken_.size() > before;
  }

  [[nodiscard]] bool IsRollback() const {
    return command_.request.goal().kind() == v1::ROLLOUT_KIND_ROLLBACK;
  }

  [[nodiscard]] bool IsAllowed() const {
    if (route_.needs_person()) return !args_.yes && session_.env().CanAsk();
    // Scripts learn from the exit code that there was nothing to roll back.
    if (route_.step() == v1::ROUTE_STEP_NONE) return args_.may_continue || !is_first_;
    return !route_.needs_continue() || MayContinue(session_, args_);
  }

  [[nodiscard]] bool LetsContinue(Exit exit) const {
    if (route_.step() == v1::ROUTE_STEP_PLAN || route_.step() == v1::ROUTE_STEP_REPAIR)
      return exit == Exit::kOk || exit == Exit::kProblems || exit == Exit::kAborted;
    return exit != Exit::kError && exit != Exit::kWatchEnded;
  }

  void SayText() {
    Lines lines;
    if (!route_.text().empty())
      AppendWrapped(lines, route_.text(), 0, Tone::kPlain, session_.ErrView());
    session_.SayLines(lines);
  }

  // Later steps depend on what the first one finds.
  Exit ShowStep() {
    const v1::RouteStep step = route_.step();
    if (step == v1::ROUTE_STEP_PLAN) return TakeStep();
    // A rollback has a plan, or says why not, unless a rollout is at work.
    if (IsRollback() && step != v1::ROUTE_STEP_PAUSE && step != v1::ROUTE_STEP_ATTACH)
      return command_.plan(nullptr, is_first_);
    if (step == v1::ROUTE_STEP_DECISION || step == v1::ROUTE_STEP_NONE) return TakeStep();
    SayText();
    // A script expects a plan.
    if (!session_.is_table()) return command_.plan(nullptr, is_first_);
    session_.Say(
        "nothing was changed, and no check has run; without --dry-run, the command continues from "
        "there");
    return Exit::kOk;
  }

  // Scripts rely on these exit codes.
  Exit WithoutConsent() {
    if (IsRollback() || command_.request.repair()) return command_.plan(nullptr, is_first_);
    if (route_.step() == v1::ROUTE_STEP_PAUSE) {
      if (!args_.waive.checks.empty())
        session_.Say(
            "The running rollout does not get this waiver. To pause it and make a new plan: " +
                command_.typed + " --continue --yes",
            Tone::kWarn);
      route_.set_is_preliminary(false);  // no step follows
      return Attach();
    }
    const bool shows_pause = session_.local() != nullptr && route_.step() == v1::ROUTE_STEP_RESUME;
    const Exit exit =
        shows_pause ? local::Attach(session_, args_, /*is_on_route=*/true).value_or(Exit::kRefused)
                    : Exit::kRefused;
    if (!shows_pause) SayText();
    session_.Fail(std::string("refused: nothing was changed, because this needs ") +
                  (route_.needs_person() ? "an answer in a terminal. To override that pause:"
                                         : "--continue. To do it:"));
    const std::string next = route_.needs_person() ? printed::Resume(route_.rollout().id())
                                                   : command_.typed + " --continue --yes";
    session_.SayLines({Line("  " + Sanitize(next), Tone::kBold).KeepWhole()});
    return exit;
  }

  Exit TakeStep() {
    if (route_.step() == v1::ROUTE_STEP_DECISION && command_.request.repair())
      return command_.plan(nullptr, is_first_);  // after its diagnosis
    if (!has_changed_ || route_.step() != v1::ROUTE_STEP_NONE) SayText();
    switch (route_.step()) {
      case v1::ROUTE_STEP_PLAN:
        return command_.plan(&route_, !has_changed_);
      case v1::ROUTE_STEP_REPAIR:
        return command_.request.repair() ? Repair() : RepairOnRoute(session_, args_, route_);
      case v1::ROUTE_STEP_ATTACH:
        return Attach();
      case v1::ROUTE_STEP_RESUME:
        return Ask(&RouteStub::ResumeRollout);
      case v1::ROUTE_STEP_PAUSE:
        return Ask(&RouteStub::PauseRollout);
      case v1::ROUTE_STEP_ABORT:
        return Ask(&RouteStub::AbortRollout);
      case v1::ROUTE_STEP_NONE:
        return args_.dry_run ? Exit::kOk : ExitByNodes(session_, command_.request.goal().cluster());
      default:
        session_.SayLines(RenderNextSteps(route_.choices(), session_.ErrView()));
        session_.Fail("refused: this is your decision; nothing was changed");
        return Exit::kRefused;
    }
  }

  // If the route names the nodes, it may have left out one that has failed.
  Exit Repair() {
    const Exit exit = command_.plan(&route_, is_first_);
    if (exit != Exit::kOk || args_.detach || route_.members().empty()) return exit;
    return ExitByNodes(session_, command_.request.goal().cluster());
  }

  template <typename Request, typename Response>
  Exit Ask(grpc::Status (RouteStub::*method)(grpc::ClientContext*, const Request&, Response*)) {
    const auto& steps = route_.rollout().next_steps();
    const auto retry = std::ranges::find(steps, v1::ACTION_PURPOSE_RETRY, &v1::Action::purpose);
    if (route_.step() == v1::ROUTE_STEP_RESUME && retry != steps.end() && retry->has_cost())
      session_.Say("It " + retry->cost() + ".");
    if (!session_.Confirm("\nContinue?", args_.yes)) return Exit::kError;
    Request request;
    request.set_id(route_.rollout().id());
    if constexpr (requires { request.confirmation(); }) {
      const bool aborts = route_.step() == v1::ROUTE_STEP_ABORT;
      if (!args_.yes)
        request.set_confirmation(ConfirmationOf(
            route_.rollout(), aborts ? v1::ACTION_KIND_ABORT : v1::ACTION_KIND_RESUME));
    }
    Response response;
    const grpc::Status status = session_.CallToStart(session_.connection().rollouts(), method,
                                                     request, response, kObserveTimeout);
    if (!status.ok()) return session_.Fail(status);
    return Follow(route_.rollout().sequence());
  }

  Exit Attach() {
    if (!args_.detach && !route_.is_preliminary()) session_.Say("Attaching to it.");
    return Follow(0);
  }

  Exit Follow(uint64_t since) {
    const WatchOptions options{.id = route_.rollout().id(),
                               .since = since,
                               .attached_at = route_.rollout().sequence(),
                               .is_preliminary = route_.is_preliminary()};
    if (args_.detach && !options.is_preliminary) {
      const Exit exit = session_.Show(route_.rollout(), {});
      session_.Say("follow it with: drover rollout watch " + options.id);
      return exit;
    }
    const Exit exit = Watch(session_, options);
    if (exit == Exit::kRolledBack && IsRollback()) return Exit::kOk;
    if (exit != Exit::kOk || options.is_preliminary) return exit;
    // The rollout may be one hop of several.
    for (const local::OpenWork& open :
         local::ListOpenWork(session_.connection()).value_or(std::vector<local::OpenWork>())) {
      if (open.is_campaign && open.cluster == args_.cluster)
        return FollowCampaign(session_, {.id = open.id}).value_or(Exit::kError);
    }
    return exit;
  }

  Session& session_;
  const PlanArgs& args_;
  const RoutedCommand& command_;
  v1::FindRouteResponse route_;
  std::set<std::pair<v1::RouteStep, std::string>> taken_;  // preliminary steps, with their nodes
  bool is_first_ = true, has_changed_ = false;
};

}  // namespace

Exit FollowRoute(Session& session, const PlanArgs& args, const RoutedCommand& command) {
  return RouteFollower(session, args, command).Run();
}

Exit ExitByNodes(Session& session, const std::string& cluster) {
  const std::optional<v1::Cluster> now = FetchClusterNow(session, cluster);
  // A service has no verdict.
  if (!now || !now->has_verdict() || now->verdict().state() == "unknown" ||
      std::cmp_greater_equal(now->verdict().nodes_up(), now->members_size()))
    return Exit::kOk;
  session.Say("Not every node is in the cluster. To see why: " + printed::Repair(cluster),
              Tone::kWarn);
  return Exit::kProblems;
}

std::string ConfirmationOf(const v1::Rollout& rollout, v1::ActionKind kind) {
  const auto action = std::ranges::find(rollout.actions(), kind, &v1::Action::kind);
  return action == rollout.actions().end() ? "" : action->confirmation();
}

bool MayContinue(Session& session, const PlanArgs& args) {
  return args.may_continue || (!args.yes && session.env().CanAsk());
}

void AddContinue(ArgParser* sub, bool& may_continue) {
  sub->add_flag("--continue", may_continue,
                "With --yes: also resume or end a paused rollout, and start stopped nodes");
}

}  // namespace drover::cli
