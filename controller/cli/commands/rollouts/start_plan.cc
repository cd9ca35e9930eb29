// Shows a plan, asks for it, and starts it.
#include <optional>

#include "common/base/version_range.h"
#include "controller/cli/commands/campaigns/campaign.h"
#include "controller/cli/commands/clusters/cluster_now.h"
#include "controller/cli/commands/clusters/rehearse.h"
#include "controller/cli/commands/rollouts/follow_route.h"
#include "controller/cli/commands/rollouts/plan.h"
#include "controller/cli/local/planning.h"
#include "controller/cli/render/format.h"
#include "controller/cli/render/plan.h"
#include "controller/cli/render/text.h"
#include "controller/cli/unattended/failed_rollout.h"
#include "controller/cli/watch/watch.h"

namespace drover::cli {
namespace {

// Shows the plan and asks for it. Nothing: it may start.
std::optional<Exit> Refusal(Session& session, const PlanArgs& args, const v1::Plan& plan) {
  session.Explain(
      PlanLinesFor(args, plan, session.is_table() ? session.OutView() : session.ErrView()));
  if (IsBlocked(plan)) {
    session.Say("error: refused: a check blocks; nothing was changed", Tone::kBad);
    return Exit::kRefused;
  }
  // Of a plan from before, the controller knows better.
  if (const auto* closed = args.plan.empty() ? ClosedWindow(plan) : nullptr) {
    session.Fail("refused: " + closed->evidence() + "; nothing was changed");
    session.Say(closed->remedy() + "; to start this plan later: drover apply " + plan.id());
    return Exit::kRefused;
  }
  local::ExplainImpact(session, plan);
  if (const auto refused = local::RefuseUnacceptedDowntime(session, args, plan)) return refused;
  if (const auto refused = RehearseFirst(session, args, plan)) return refused;
  const bool is_way = !plan.final_version().empty();
  const std::string versions =
      Versions(plan.from_version(), is_way ? plan.final_version() : plan.to_version());
  const std::string hops = is_way ? ", in " + std::to_string(plan.hops_size()) + " hops," : "";
  const std::string verb = plan.reverts().empty() ? KindWord(plan.kind()) : "revert";
  const std::string what =
      verb + " " + plan.cluster() + (versions.empty() ? "" : " " + versions) + hops;
  if (!session.Confirm("\n" + (session.is_short() && !is_way ? "Start" : what) + " now?",
                       args.yes)) {
    // A rehearsal may have taken a snapshot.
    session.Say(std::string(args.rehearse ? "not started" : "not started: nothing was changed") +
                "; to start it later: " +
                (args.backup_only || args.restic.given() ? "run the same command again"
                 : is_way                                ? UpgradeCommand(args)
                                                         : "drover apply " + plan.id()));
    return Exit::kError;
  }
  return std::nullopt;
}

// The owner has confirmed the same request.
Exit PlanAndStartAgain(Session& session, PlanArgs args) {
  args.ends.clear();
  v1::Plan plan;
  const grpc::Status status = CreatePlan(session, args, plan);
  return status.ok() ? RunPlan(session, args, plan, !IsBlocked(plan)) : session.Fail(status);
}

// A range could mean a newer release by the time of the last hop.
PlanArgs AsConfirmed(PlanArgs args, const v1::Plan& plan) {
  args.ends.clear();
  if (!IsVersionRange(args.to)) return args;
  args.to = plan.final_version();
  args.via.clear();
  for (const v1::Hop& hop : plan.hops()) args.via.push_back(hop.to_version());
  return args;
}

}  // namespace

Exit StartPlan(Session& session, const PlanArgs& args, const v1::Plan& plan, bool is_confirmed) {
  if (ChangesNothing(plan)) {
    const Lines lines = RenderPlan(plan, session.ErrView());
    const bool only_events = session.options().format == Format::kNdjson;
    if (only_events) session.SayLines(lines);
    const Exit exit = only_events ? Exit::kOk : session.Show(plan, lines);
    if (!args.unattended) WarnOfUnhealthyNodes(session, plan.cluster());
    return exit;
  }
  if (auto exit = is_confirmed ? RehearseFirst(session, args, plan) : Refusal(session, args, plan))
    return *exit;
  v1::StartRolloutRequest request;
  request.set_plan_id(plan.id());
  v1::StartRolloutResponse response;
  const grpc::Status status =
      session.CallToStart(session.connection().rollouts(), &v1::RolloutService::Stub::StartRollout,
                          request, response, kObserveTimeout);
  if (status.ok()) {
    if (args.yes || session.options().verbose) session.Explain({Line()});
    if (args.detach) return Detach(session, response.rollout());
    const v1::RolloutState state = response.rollout().state();
    // A person would take the old ending for the present state. Scripts get its events again.
    if (!args.plan.empty() && session.is_table() &&
        (state == v1::ROLLOUT_STATE_SUCCEEDED || state == v1::ROLLOUT_STATE_ROLLED_BACK)) {
      session.Say(
          "This plan has already run, so nothing was changed. For its result: drover rollout "
          "show " +
          plan.id());
      return ExitByNodes(session, plan.cluster());
    }
    session.NameByCluster(response.rollout());
    WatchOptions options{.id = response.rollout().id()};
    if (args.plan.empty() && plan.kind() == v1::ROLLOUT_KIND_RESTART)
      options.with_login = [&] { return PlanAndStartAgain(session, args); };
    const Exit exit = Watch(session, options);
    // That is what was asked for; to `rollout watch` it is 6.
    return exit == Exit::kRolledBack ? Exit::kOk : exit;
  }
  const Exit exit = session.Fail(status);
  if (status.error_code() == grpc::StatusCode::UNAVAILABLE ||
      status.error_code() == grpc::StatusCode::DEADLINE_EXCEEDED) {
    session.Say("the rollout may have started anyway; check with: drover rollout show " +
                plan.id());
  }
  return exit;
}

void ExplainHalfway(Session& session, const PlanArgs& args, const std::string& target) {
  v1::Plan next;
  const bool seen = CreatePlan(session, args, next).ok() && !next.from_version().empty();
  session.Say("the upgrade to " + target + " stopped halfway" +
                  (seen ? ": " + args.cluster + " runs " + Sanitize(next.from_version()) : ""),
              Tone::kWarn);
  for (const v1::CheckResult& check : next.checks()) {
    if (check.verdict() == v1::VERDICT_BLOCK && !check.remedy().empty())
      session.Say("first (" + Sanitize(check.id()) + "): " + Sanitize(check.remedy()));
  }
  session.Say("then run the remaining hops: " + UpgradeCommand(args));
}

Exit RunPlan(Session& session, const PlanArgs& args, const v1::Plan& plan, bool is_confirmed) {
  if (plan.final_version().empty()) return StartPlan(session, args, plan, is_confirmed);
  if (auto exit = is_confirmed ? RehearseFirst(session, args, plan) : Refusal(session, args, plan))
    return *exit;
  session.Explain({Line()});
  // A campaign makes its own plans, which end no rollout.
  if (const auto open = plan.has_ends() ? FetchRolloutNow(session, plan.ends()) : std::nullopt;
      open && !AbortPausedRollout(session, open->id(), open->sequence(), "another upgrade follows"))
    return Exit::kFailed;
  const Exit exit = StartWay(session, AsConfirmed(args, plan));
  if (exit == Exit::kPartlyUpgraded) {
    ExplainHalfway(session, args, plan.final_version());
  } else if (exit != Exit::kOk && exit != Exit::kPaused && exit != Exit::kWatchEnded) {
    session.Say("to run the remaining hops once no rollout is active: " + UpgradeCommand(args));
  }
  return exit;
}

}  // namespace drover::cli
