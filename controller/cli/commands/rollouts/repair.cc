#include "controller/cli/commands/rollouts/repair.h"

#include <algorithm>

#include "common/base/printed_commands.h"
#include "common/base/version_range.h"
#include "common/base/words.h"
#include "controller/cli/commands/clusters/cluster_now.h"
#include "controller/cli/commands/rollouts/follow_route.h"
#include "controller/cli/local/calls.h"
#include "controller/cli/local/mode.h"
#include "controller/cli/local/stopped_project.h"
#include "controller/cli/render/checks.h"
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
  std::vector<std::string> mount_volumes = {};
  bool has_moved = false;      // the confirmation of the move includes the start
  bool is_discovered = false;  // the same cluster was running when this command began
  const v1::FindRouteResponse* route = nullptr;
  const PlanArgs* upgrade = nullptr;  // that follows
};

// A pull and a trial for each node, and for up to two versions.
constexpr Millis kRepairSearchTimeout{3'600'000};

View ExplanationView(const Session& session) {
  return session.is_table() ? session.OutView() : session.ErrView();
}

v1::PlanRepairRequest RequestOnRoute(const v1::FindRouteResponse* route) {
  v1::PlanRepairRequest request;
  if (route == nullptr) return request;
  if (route->needs_continue() && route->has_rollout()) request.set_ends(route->rollout().id());
  if (!route->image().empty()) request.set_image(route->image());
  request.set_to_version(route->to_version());
  *request.mutable_members() = route->members();
  return request;
}

grpc::Status AskForRepair(Session& session, const PlanArgs& args, bool diagnose_only,
                          v1::PlanRepairResponse& response, v1::PlanRepairRequest request = {}) {
  request.set_cluster(local::ClusterNamed(session.local(), args.cluster));
  request.set_diagnose_only(diagnose_only);
  if (!IsVersionRange(args.to) && args.image.empty() && !args.to.empty())
    request.set_to_version(args.to);
  for (const std::string& check : args.waive.checks) request.add_waive(check);
  request.set_waive_reason(args.waive.reason);
  grpc::Status status =
      session.Call(session.connection().clusters(), &v1::ClusterService::Stub::PlanRepair, request,
                   response, diagnose_only ? kObserveTimeout : kRepairSearchTimeout);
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
      if (!advice.empty() || item.purpose() == v1::ACTION_PURPOSE_DIAGNOSE) continue;
      v1::Advice& one = *advice.Add();
      one.set_text(item.purpose() == v1::ACTION_PURPOSE_READ_LOG ? "To read the log:"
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
  Append(lines, RenderAdvice(response.afterwards(), session.OutView()));
  return session.Show(response, lines);
}

// How a repair goes on that has found no node to start.
Exit ContinueIfWell(const v1::PlanRepairResponse& response, const std::function<Exit()>& next) {
  return response.checks().empty() && response.advice().empty() ? next() : Exit::kRefused;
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
      session.CallToStart(session.connection().rollouts(), &v1::RolloutService::Stub::ResumeRollout,
                          request, response, kObserveTimeout);
  if (!status.ok()) return session.Fail(status);
  return FollowRepair(session, {.id = open.id, .since = *open.paused_at});
}

Exit StartRepair(Session& session, const RepairArgs& args, const v1::Plan& plan) {
  const bool is_confirmed = args.yes || (args.has_moved && plan.kind() == v1::ROLLOUT_KIND_RESTART);
  if (!session.Confirm("\nStart " + plan.to_version() + " now?", is_confirmed)) {
    session.Say(args.has_moved ? "not started: the data is on its volume, but OpenSearch is "
                                 "stopped. To continue: " +
                                     printed::Repair(session.local()->cluster)
                               : "not started: nothing was changed");
    return Exit::kError;
  }
  v1::StartRolloutRequest request;
  request.set_plan_id(plan.id());
  v1::StartRolloutResponse response;
  const grpc::Status status =
      session.CallToStart(session.connection().rollouts(), &v1::RolloutService::Stub::StartRollout,
                          request, response, kObserveTimeout);
  if (!status.ok()) return session.Fail(status);
  const WatchOptions options{
      .id = plan.id(), .is_preliminary = args.route != nullptr && args.route->is_preliminary()};
  return args.is_discovered ? Watch(session, options) : FollowRepair(session, options);
}

Exit StartDownNodes(Session& session, const RepairArgs& args, const std::function<Exit()>& next) {
  if (!args.is_discovered)
    session.Say("Trying which version starts, on a copy of the metadata…", Tone::kDim);
  v1::PlanRepairRequest request = RequestOnRoute(args.route);
  if (args.upgrade != nullptr && args.upgrade->kind == v1::ROLLOUT_KIND_UPGRADE &&
      !args.has_moved) {
    request.set_upgrade_to(args.upgrade->to);
    request.set_upgrade_image(args.upgrade->image);
  }
  v1::PlanRepairResponse response;
  const grpc::Status status = AskForRepair(session, args, false, response, request);
  if (!status.ok()) return session.Fail(status);
  if (response.nodes().empty()) {
    const Exit shown = ShowDiagnosis(session, args, response);
    return shown == Exit::kOk ? ContinueIfWell(response, next) : shown;
  }
  if (!response.has_plan() || IsBlocked(response.plan())) {
    session.Show(response, RenderRepair(response, session.OutView()));
    const bool needs_fix = std::ranges::none_of(response.advice(), [](const v1::Advice& one) {
      return one.command().ends_with(" --continue");
    });
    session.Say(args.has_moved
                    ? "The data is on its volume, but OpenSearch is stopped. After a fix: " +
                          printed::Repair(session.local()->cluster)
                    : std::string("Nothing was changed.") +
                          (needs_fix ? " After a fix, run the same command again." : ""));
    return args.has_moved ? Exit::kError : Exit::kRefused;
  }
  session.Explain(RenderRepair(response, ExplanationView(session)));
  Exit exit = StartRepair(session, args, response.plan());
  if (exit != Exit::kOk) return exit;
  exit = next();
  // They would be the project's setup jobs.
  if (!args.is_discovered)
    session.Explain(RenderAdvice(response.afterwards(), ExplanationView(session)));
  return exit;
}

Exit RunMoveAndThen(Session& session, RepairArgs args, const local::DataMove& move,
                    const std::function<Exit()>& next) {
  if (args.is_discovered)
    session.move_downtime() = Session::MoveDowntime{session.env().clock->Now()};
  if (const Status moved = local::RunDataMove(session, move); !moved.ok())
    return session.Fail(moved);
  args.has_moved = true;
  // The plan of a move promises the same version. Another would skip the checks of an upgrade.
  if (move.choices.front().volume.empty()) args.yes = false;
  args.to.clear();
  return StartDownNodes(session, args, next);
}

// The controller cannot have a host's files edited, except for the image.
Exit ShowMoveCommands(Session& session, const RepairArgs& args,
                      const local::VolumeChoices& choices) {
  v1::PlanRepairResponse shown;
  for (const local::VolumeChoice& choice : choices) {
    v1::Advice& one = *shown.add_advice();
    one.set_text("For " + choice.need.member().name() + ", run on " + choice.need.member().host() +
                 ":");
    one.set_command("sudo drover-agent move-data " + ShellWord(choice.Argument()));
  }
  v1::Advice& last = *shown.add_advice();
  last.set_text(
      "That shows its plan first, and leaves the node stopped. In a cluster that serves, start "
      "each node before you move the next:");
  last.set_command(printed::Repair(args.cluster));
  session.Show(shown, RenderAdvice(shown.advice(), session.OutView()));
  return args.plan_only ? Exit::kOk : Exit::kRefused;
}

// Nothing if the owner declines, or only wants the plan.
std::optional<Exit> ChangeVolumes(Session& session, const RepairArgs& args,
                                  const local::VolumeChoices& choices,
                                  const std::function<Exit()>& next) {
  Checks checks;
  for (const local::VolumeChoice& choice : choices) *checks.Add() = choice.need.check();
  session.Explain(RenderFindings(checks, ExplanationView(session)));
  if (!AnyBlocks(checks) && session.local() == nullptr)
    return ShowMoveCommands(session, args, choices);
  const StatusOr<local::DataMove> move =
      AnyBlocks(checks) ? FailedPrecondition("refused: a check blocks; nothing was changed")
                        : local::PlanDataMove(session, choices);
  if (!move.ok()) {
    session.Fail(move.status());
    return Exit::kRefused;
  }
  const std::string what = choices.front().volume.empty() ? "Move the data" : "Mount the volume";
  session.Explain({Line(), Line(what, Tone::kBold), Line()});
  session.Explain(move->lines);
  if (args.plan_only || !session.Confirm("\n" + what + " now?", args.yes)) return std::nullopt;
  return RunMoveAndThen(session, args, *move, next);
}

Exit RepairNodes(Session& session, RepairArgs args, const std::function<Exit()>& next) {
  if (const auto open = local::OpenRepair(session); open && !args.plan_only) {
    const Exit exit = ContinueRepair(session, args, *open);
    return exit == Exit::kOk ? next() : exit;
  }
  v1::PlanRepairResponse response;
  const grpc::Status status =
      AskForRepair(session, args, true, response, RequestOnRoute(args.route));
  if (!status.ok()) return session.Fail(status);
  const bool all_run = response.nodes().empty();
  const StatusOr<local::VolumeChoices> named =
      args.move_data ? local::MovableNodes(response)
                     : local::NamedVolumes(response, args.mount_volumes);
  if (!named.ok()) return session.Fail(named.status());
  if (!named->empty()) {
    args.is_discovered = all_run && args.move_data;
    return ChangeVolumes(session, args, *named, next)
        .value_or(args.plan_only ? Exit::kOk : Exit::kError);
  }
  if (args.move_data && all_run)
    session.Say("Drover has found no data that it can move; see check P15.");
  if (all_run || args.plan_only) {
    const Exit shown = ShowDiagnosis(session, args, response);
    if (shown != Exit::kOk || args.plan_only) return shown;
  } else {
    session.Explain(HealthAndDiagnosis(session, args, response));
  }
  const local::VolumeChoices offer = local::SuggestedVolumes(response);
  if (!offer.empty() && session.local() != nullptr && !args.yes && session.env().CanAsk()) {
    if (!all_run) session.Explain(RenderAdvice(response.advice(), ExplanationView(session)));
    if (const std::optional<Exit> exit = ChangeVolumes(session, args, offer, next)) return *exit;
  }
  return all_run ? ContinueIfWell(response, next) : StartDownNodes(session, args, next);
}

Exit Repair(Session& session, const RepairArgs& args) {
  RoutedCommand command;
  command.request.set_repair(true);
  command.request.mutable_goal()->set_cluster(local::ClusterNamed(session.local(), args.cluster));
  command.plan = [&](const v1::FindRouteResponse* route, bool /*is_first*/) {
    RepairArgs step = args;
    step.route = route;
    return RepairNodes(session, step, [] { return Exit::kOk; });
  };
  // In single-host mode, an open repair has yet to discover its cluster.
  const bool is_one_step = args.plan_only || args.move_data || !args.mount_volumes.empty() ||
                           local::OpenRepair(session).has_value();
  return is_one_step ? command.plan(nullptr, true) : FollowRoute(session, args, command);
}

}  // namespace

Exit RepairAndThen(Session& session, const PlanArgs& args, const std::function<Exit()>& next) {
  RepairArgs repair{args};
  repair.upgrade = &args;
  return RepairNodes(session, repair, next);
}

Exit RepairOnRoute(Session& session, const PlanArgs& args, const v1::FindRouteResponse& route) {
  RepairArgs repair{args};
  repair.to.clear();
  repair.route = &route;
  repair.upgrade = &args;
  return StartDownNodes(session, repair, [] { return Exit::kOk; });
}

grpc::Status DiagnoseNodes(Session& session, const PlanArgs& args,
                           v1::PlanRepairResponse& response) {
  return AskForRepair(session, args, true, response);
}

Exit MoveAndStart(Session& session, const PlanArgs& args, const local::DataMove& move) {
  RepairArgs repair{args};
  repair.is_discovered = true;
  return RunMoveAndThen(session, repair, move, [] { return Exit::kOk; });
}

Exit StartRestoredNodes(Session& session, const PlanArgs& args, const v1::BackupContents& backup,
                        const std::function<void()>& on_start) {
  if (const auto open = local::OpenRepair(session)) return ContinueRepair(session, args, *open);
  session.Say("Trying whether the nodes start, on a copy of the metadata…", Tone::kDim);
  v1::PlanRepairRequest request;
  *request.mutable_restored() = backup;
  v1::PlanRepairResponse response;
  const grpc::Status status = AskForRepair(session, args, false, response, request);
  if (status.ok()) session.Explain(RenderRepair(response, ExplanationView(session)));
  if (response.has_plan() && !IsBlocked(response.plan())) {
    on_start();
    return StartRepair(session, {args}, response.plan());
  }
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
  ArgOption* const move =
      sub->add_flag("--move-data", args->move_data,
                    "Move data from containers and anonymous volumes to named volumes");
  sub->add_option("--mount-volume", args->mount_volumes,
                  "Give a node this unused volume as its data; can be repeated")
      ->type_name("[NODE=]VOLUME")
      ->Repeatable()
      ->excludes(move);
  sub->add_flag("--dry-run,--plan", args->plan_only, "Only diagnose");
  sub->add_flag("-y,--yes", args->yes, "Do not ask for confirmation");
  AddContinue(sub, args->may_continue);
  OnRun(sub, selected, args, &Repair);
  Declare(sub, selected, {.path = local::PathUse::kProject, .down = local::WhenDown::kRepair});
}

}  // namespace drover::cli
