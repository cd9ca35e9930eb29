#include "controller/cli/commands/repair.h"

#include "common/base/version_range.h"
#include "controller/cli/commands/cluster_now.h"
#include "controller/cli/facts.h"
#include "controller/cli/local/calls.h"
#include "controller/cli/local/mode.h"
#include "controller/cli/local/stopped_project.h"
#include "controller/cli/render/format.h"
#include "controller/cli/render/plan.h"
#include "controller/cli/render/repair.h"
#include "controller/cli/render/service_names.h"
#include "controller/cli/render/verdict.h"
#include "controller/cli/watch/watch.h"

namespace drover::cli {
namespace {

struct RepairArgs : PlanArgs {
  bool plan_only = false;
};

// A pull and a trial for each node, and for up to two versions.
constexpr Millis kRepairSearchTimeout{3'600'000};

View ExplanationView(const Session& session) {
  return session.is_table() ? session.OutView() : session.ErrView();
}

grpc::Status AskForRepair(Session& session, const PlanArgs& args, bool diagnose_only,
                          v1::PlanRepairResponse& response, v1::PlanRepairRequest request = {}) {
  request.set_cluster(local::ClusterNamed(session.local(), args.cluster));
  request.set_diagnose_only(diagnose_only);
  if (!IsVersionRange(args.to) && args.image.empty()) request.set_to_version(args.to);
  for (const std::string& check : args.waive.checks) request.add_waive(check);
  request.set_waive_reason(args.waive.reason);
  grpc::Status status =
      session.Call(session.connection().clusters(), &v1::ClusterService::Stub::PlanRepair, request,
                   response, diagnose_only ? kObserveTimeout : kRepairSearchTimeout);
  if (status.error_code() == grpc::StatusCode::UNIMPLEMENTED)
    return {status.error_code(), "this controller cannot repair: upgrade drover-controller"};
  if (session.local() == nullptr || session.env().variable("SUDO_USER").empty()) return status;
  for (AdviceList* list : {response.mutable_advice(), response.mutable_afterwards()}) {
    for (v1::Advice& one : *list) {
      if (!one.command().empty() && !one.command().starts_with("drover "))
        one.set_command("sudo " + one.command());
    }
  }
  return status;
}

// Only the attention items know whether the crashes follow an upgrade. Returns what they advise.
AdviceList ApplyItems(const std::vector<v1::AttentionItem>& items,
                      v1::PlanRepairResponse& response) {
  AdviceList advice;
  for (v1::NodeDiagnosis& node : *response.mutable_unhealthy_nodes()) {
    const v1::MemberRef& ref = node.member();
    for (const v1::AttentionItem& item : items) {
      if (!item.subject().ends_with(" " + ref.host() + "/" + ref.project() + "/" + ref.service()))
        continue;
      node.set_summary(item.summary());
      if (!advice.empty() || PurposeOf(item) == v1::ACTION_PURPOSE_DIAGNOSE) continue;
      v1::Advice& one = *advice.Add();
      one.set_text(PurposeOf(item) == v1::ACTION_PURPOSE_READ_LOG ? "To read the log:"
                                                                  : "To go back:");
      one.set_command(item.command());
    }
  }
  return advice;
}

Lines HealthAndDiagnosis(Session& session, const PlanArgs& args, v1::PlanRepairResponse response) {
  const View view = ExplanationView(session);
  const bool is_well =
      response.nodes().empty() && response.unhealthy_nodes().empty() && response.checks().empty();
  const auto cluster =
      is_well ? std::nullopt
              : FetchClusterNow(session, local::ClusterNamed(session.local(), args.cluster));
  if (!cluster || !cluster->has_verdict()) return RenderDiagnosis(response, view);
  const AdviceList advice = ApplyItems(FetchUnhealthyNodes(session, *cluster), response);
  Lines lines = RenderWhetherUp(view.in_fleet ? cluster->name() : "Search", &*cluster, view);
  Append(lines, RenderDiagnosis(response, WithServiceNames(view, cluster->members())));
  if (response.nodes().empty() && response.advice().empty())
    Append(lines, RenderAdvice(advice, view));
  return lines;
}

Exit ShowDiagnosis(Session& session, const PlanArgs& args, const v1::PlanRepairResponse& response) {
  Lines lines = HealthAndDiagnosis(session, args, response);
  Append(lines, RenderAdvice(response.advice(), session.OutView()));
  return session.Show(response, lines);
}

Exit FollowRepair(Session& session, const WatchOptions& options) {
  if (const Status found = local::DiscoverOnceStarted(session, options.id); !found.ok()) {
    const Exit exit = session.Fail(found);
    session.Say(
        "The nodes have started, but the repair cannot verify them yet. Run the command again to "
        "finish it.");
    return exit;
  }
  return Watch(session, options);
}

// The owner may have fixed the cause of a failure. Any other pause is somebody's decision.
Exit ContinueRepair(Session& session, const PlanArgs& args, const local::OpenWork& open) {
  if (!open.paused_at) {
    session.Say("repair " + open.id + " has already started; attaching to it");
    return FollowRepair(session, {.id = open.id});
  }
  if (!open.paused_by_failure)
    return Watch(session, {.id = open.id, .since = session.is_table() ? *open.paused_at : 0});
  session.Say("repair " + open.id + " is paused. For the reason: drover rollout show " + open.id);
  if (!session.Confirm("\nTry again now?", args.yes)) return Exit::kPaused;
  v1::ResumeRolloutRequest request;
  request.set_id(open.id);
  v1::ResumeRolloutResponse response;
  const grpc::Status status =
      session.Call(session.connection().rollouts(), &v1::RolloutService::Stub::ResumeRollout,
                   request, response, kObserveTimeout);
  if (!status.ok()) return session.Fail(status);
  return FollowRepair(session,
                      {.id = open.id, .since = *open.paused_at, .resumed_at = open.paused_at});
}

Exit StartRepair(Session& session, const PlanArgs& args, const v1::Plan& plan) {
  if (!session.Confirm("\nStart " + plan.to_version() + " now?", args.yes)) {
    session.Say("not started: nothing was changed");
    return Exit::kError;
  }
  v1::StartRolloutRequest request;
  request.set_plan_id(plan.id());
  v1::StartRolloutResponse response;
  const grpc::Status status =
      session.Call(session.connection().rollouts(), &v1::RolloutService::Stub::StartRollout,
                   request, response, kObserveTimeout);
  return status.ok() ? FollowRepair(session, {.id = plan.id()}) : session.Fail(status);
}

Exit Repair(Session& session, const RepairArgs& args) {
  if (!args.plan_only) return RepairAndThen(session, args, [] { return Exit::kOk; });
  v1::PlanRepairResponse diagnosis;
  const grpc::Status status = AskForRepair(session, args, true, diagnosis);
  return status.ok() ? ShowDiagnosis(session, args, diagnosis) : session.Fail(status);
}

}  // namespace

Exit RepairAndThen(Session& session, const PlanArgs& args, const std::function<Exit()>& next) {
  if (const auto open = local::OpenRepair(session)) {
    const Exit exit = ContinueRepair(session, args, *open);
    return exit == Exit::kOk ? next() : exit;
  }
  v1::PlanRepairResponse response;
  grpc::Status status = AskForRepair(session, args, true, response);
  if (!status.ok()) return session.Fail(status);
  if (response.nodes().empty()) {
    if (const Exit shown = ShowDiagnosis(session, args, response); shown != Exit::kOk) return shown;
    return response.checks().empty() && response.advice().empty() ? next() : Exit::kRefused;
  }
  session.Explain(HealthAndDiagnosis(session, args, response));
  session.Say("Trying which version starts, on a copy of the metadata…", Tone::kDim);
  status = AskForRepair(session, args, false, response);
  if (!status.ok()) return session.Fail(status);
  if (response.nodes().empty()) return ShowDiagnosis(session, args, response);
  if (!response.has_plan() || IsBlocked(response.plan())) {
    session.Show(response, RenderRepair(response, session.OutView()));
    session.Say("Nothing was changed. After a fix, run the same command again.");
    return Exit::kRefused;
  }
  session.Explain(RenderRepair(response, ExplanationView(session)));
  Exit exit = StartRepair(session, args, response.plan());
  if (exit != Exit::kOk) return exit;
  exit = next();
  session.Explain(RenderAdvice(response.afterwards(), ExplanationView(session)));
  return exit;
}

Exit StartRestoredNodes(Session& session, const PlanArgs& args, const v1::BackupContents& backup) {
  if (const auto open = local::OpenRepair(session)) return ContinueRepair(session, args, *open);
  session.Say("Trying whether the nodes start, on a copy of the metadata…", Tone::kDim);
  v1::PlanRepairRequest request;
  *request.mutable_restored() = backup;
  v1::PlanRepairResponse response;
  const grpc::Status status = AskForRepair(session, args, false, response, request);
  if (status.ok()) session.Explain(RenderRepair(response, ExplanationView(session)));
  if (response.has_plan() && !IsBlocked(response.plan()))
    return StartRepair(session, args, response.plan());
  if (!status.ok()) session.Fail(status);
  session.Say(
      "The data is restored, but Drover has not started the nodes. After a fix, run the same "
      "command again: it also restores the cluster settings.");
  return Exit::kFailed;
}

void AddRepair(ArgParser& app, Command& selected) {
  auto args = std::make_shared<RepairArgs>();
  ArgParser* sub =
      app.add_subcommand("repair", "Say why a node is down, and start it on a version that works");
  AddName(sub, "name", args->cluster, "CLUSTER", "Cluster name");
  AddWaive(sub, args->waive);
  sub->add_flag("--plan", args->plan_only, "Only diagnose");
  sub->add_flag("-y,--yes", args->yes, "Do not ask for confirmation");
  OnRun(sub, selected, args, &Repair);
  Declare(sub, selected, {.path = local::PathUse::kProject, .down = local::WhenDown::kRepair});
}

}  // namespace drover::cli
