#include <sys/stat.h>

#include <optional>

#include "common/base/files.h"
#include "common/base/printed_commands.h"
#include "controller/cli/backup/backup.h"
#include "controller/cli/backup/restic.h"
#include "controller/cli/commands/campaigns/campaign.h"
#include "controller/cli/commands/campaigns/several.h"
#include "controller/cli/commands/clusters/cluster_now.h"
#include "controller/cli/commands/clusters/rehearse.h"
#include "controller/cli/commands/commands.h"
#include "controller/cli/commands/rollouts/follow_route.h"
#include "controller/cli/commands/rollouts/keep_backups.h"
#include "controller/cli/commands/rollouts/move_first.h"
#include "controller/cli/commands/rollouts/plan.h"
#include "controller/cli/commands/rollouts/plan_args.h"
#include "controller/cli/commands/rollouts/repair.h"
#include "controller/cli/local/mode.h"
#include "controller/cli/local/planning.h"
#include "controller/cli/local/stopped_project.h"
#include "controller/cli/output.h"
#include "controller/cli/render/plan.h"
#include "controller/cli/render/text.h"
#include "controller/cli/unattended/unattended.h"
#include "controller/cli/watch/watch.h"

namespace drover::cli {
namespace {

using Rollouts = v1::RolloutService::Stub;

// A way over several versions is the controller's: it works out each hop from what the cluster runs
// then. `is_first` is false once the command has changed something.
Exit PlanAndRun(Session& session, const PlanArgs& args, bool is_first = true) {
  const bool may_be_repeated = is_first && args.ends.empty();
  if (const auto attached = may_be_repeated ? local::Attach(session, args) : std::nullopt) {
    if (*attached == Exit::kPartlyUpgraded) ExplainHalfway(session, args, args.to);
    if (*attached == Exit::kOk) WarnOfUnhealthyNodes(session, args.cluster);
    return *attached;
  }
  v1::Plan plan;
  const grpc::Status status = CreatePlan(session, args, plan);
  if (!status.ok()) return session.Fail(status);
  if (!is_first && ChangesNothing(plan)) return Exit::kOk;
  const auto move = PlanMoveFirst(session, args, plan);
  return move ? MoveAndUpgrade(session, args, *move, plan) : RunPlan(session, args, plan);
}

Exit Adopt(Session& session, const PlanArgs& args) {
  if (args.dry_run) return MakePlan(session, args);
  const Status can = CanRun(session, args);
  return can.ok() ? PlanAndRun(session, args) : session.Fail(can);
}

PlanArgs OnRoute(PlanArgs args, const v1::FindRouteResponse& route) {
  args.ends = route.rollout().id();
  if (!route.image().empty()) args.image = route.image();
  if (route.to_version().empty()) return args;
  args.to = route.to_version();
  args.image = route.image();
  args.adopt = route.adopt();
  args.detach = args.detach && !route.is_preliminary();
  args.strategy = "rolling";
  args.via.clear();
  return args;
}

Exit Upgrade(Session& session, const PlanArgs& given) {
  const PlanArgs args = local::WithDefaults(session, given);
  const Status can = CanRun(session, args);
  if (!can.ok()) return session.Fail(can);
  RoutedCommand command;
  command.typed = UpgradeCommand(given);
  *command.request.mutable_goal() = RequestOf(args);
  command.plan = [&](const v1::FindRouteResponse* route, bool is_first) {
    const PlanArgs next = route == nullptr ? args : OnRoute(args, *route);
    return args.dry_run ? MakePlan(session, next) : PlanAndRun(session, next, is_first);
  };
  return FollowRoute(session, args, command);
}

// The checks of an upgrade need a running cluster, and its endpoints may not be known before.
Exit StartAndUpgrade(Session& session, const PlanArgs& args) {
  const local::Mode* mode = session.local();
  const std::optional<local::OpenWork> repair = local::OpenRepair(session);
  const bool is_starting = repair && !(repair->paused_at && MayContinue(session, args));
  if (mode == nullptr || !(mode->starts_nodes || is_starting)) return Upgrade(session, args);
  if (const Status can = CanRun(session, args); !can.ok()) return session.Fail(can);
  session.Say("Drover first starts the version that wrote the data, to check the upgrade.");
  return RepairAndThen(session, args, [&] {
    session.Explain({Line()});
    const Exit exit = Upgrade(session, args);
    if (exit == Exit::kError || exit == Exit::kRefused)
      session.Say("The nodes that Drover started for the checks were not stopped again.");
    return exit;
  });
}

// One cluster, or a campaign over several.
Exit Roll(Session& session, const SeveralArgs& args) {
  const std::string command =
      args.kind == v1::ROLLOUT_KIND_RESTART ? printed::Restart("") : printed::Upgrade("");
  const Status which = CheckWhich(args, command);
  if (!which.ok()) return session.Fail(which);
  if (args.may_continue && (args.unattended || !args.choice.empty()))
    return session.Fail("--continue applies to one cluster, and not with --unattended");
  if (const Status usable = CheckUpload(session, args); !usable.ok())
    return args.unattended ? ReportFailures(session, {{Exit::kError, Message(usable)}})
                           : session.Fail(usable);
  if (!args.wave.empty() && args.choice.empty())
    return session.Fail(
        "wave options apply to several clusters: use --selector env=prod or --all instead of " +
        args.cluster);
  if (args.dry_run)
    return args.choice.empty() && !args.unattended ? Upgrade(session, args)
                                                   : MakePlan(session, args);
  if (args.unattended) return UpgradeUnattended(session, args);
  if (!args.choice.empty()) return KeepNewestBackups(session, args, StartCampaign(session, args));
  const Exit exit = StartAndUpgrade(session, args);
  return KeepNewestBackups(session, local::WithDefaults(session, args),
                           WithUpload(session, exit, UploadAfterUpgrade(session, args, exit)));
}

bool LooksLikePlanId(const std::string& text) {
  return !text.empty() && text.size() <= 8 &&
         text.find_first_not_of("0123456789abcdef") == std::string::npos;
}

StatusOr<std::string> PlanId(const std::string& argument) {
  struct stat file {};
  if (stat(argument.c_str(), &file) != 0 || !S_ISREG(file.st_mode)) {
    if (LooksLikePlanId(argument)) return argument;
    return InvalidArgument("`" + argument +
                           "` is neither a file nor a plan ID (8 hexadecimal digits); create a "
                           "plan with: drover plan NAME --to VERSION -o FILE");
  }
  DROVER_ASSIGN_OR_RETURN(const std::string json, ReadFile(argument));
  v1::Plan plan;
  DROVER_RETURN_IF_ERROR(FromJson(json, argument, plan));
  if (plan.id().empty()) return InvalidArgument(argument + " is not a plan file: it has no id");
  return plan.id();
}

Exit Apply(Session& session, const PlanArgs& args) {
  const StatusOr<std::string> id = PlanId(args.plan);
  if (!id.ok()) return session.Fail(id.status());
  const Status can = CanRun(session, args);
  if (!can.ok()) return session.Fail(can);
  v1::GetPlanRequest request;
  request.set_id(*id);
  v1::GetPlanResponse response;
  const grpc::Status status =
      session.Call(session.connection().rollouts(), &Rollouts::GetPlan, request, response);
  if (!status.ok()) return session.Fail(status);
  return StartPlan(session, args, response.plan());
}

}  // namespace

Exit MakePlan(Session& session, const PlanArgs& given) {
  const PlanArgs args = local::WithDefaults(session, given);
  const Status which = CheckWhich(args, "drover plan");
  if (!which.ok()) return session.Fail(which);
  if (!args.choice.empty()) {
    if (args.kind == v1::ROLLOUT_KIND_RESTART)
      return session.Fail("--dry-run plans the restart of one cluster: name it");
    if (args.out.empty()) return CheckSeveral(session, args, true);
    return session.Fail("-o can save the plan of only one cluster; omit it when you plan several");
  }
  v1::Plan plan;
  const grpc::Status status = CreatePlan(session, args, plan);
  if (!status.ok()) return session.Fail(status);
  if (!args.out.empty()) {
    const Status written = WriteFileAtomically(args.out, ToJson(plan));
    if (!written.ok()) return session.Fail(written);
  }
  const auto move = PlanMoveFirst(session, args, plan);
  const Exit exit = session.Show(plan, move ? RenderMoveFirst(session, *move, plan)
                                            : PlanLinesFor(args, plan, session.OutView()));
  if (exit != Exit::kOk) return exit;
  if (move) session.Say("nothing was changed; to run both steps: " + UpgradeCommand(args));
  if (IsBlocked(plan)) return Exit::kRefused;
  if (ChangesNothing(plan)) return Exit::kOk;
  local::ExplainImpact(session, plan);
  if (args.dry_run) {
    session.Say(kDryRunEnding);
    return Exit::kOk;
  }
  session.Say("nothing was changed; start it with: drover apply " +
              (args.out.empty() ? plan.id() : args.out));
  if (plan.hops_size() > 1) {
    session.Say("this plan is the first of " + std::to_string(plan.hops_size()) +
                " hops; to run all of them in order: " + UpgradeCommand(args));
  }
  return Exit::kOk;
}

Exit Detach(Session& session, const v1::Rollout& rollout) {
  const Exit exit = session.Show(rollout, {Line("rollout " + Sanitize(rollout.id()) + " started")});
  session.NameByCluster(rollout);
  session.Say("follow it with: drover rollout watch " + rollout.id());
  return exit;
}

Status CanRun(const Session& session, const PlanArgs& args) {
  DROVER_RETURN_IF_ERROR(CheckCommand(args));
  if (session.options().format == Format::kNdjson && args.detach) {
    return InvalidArgument("-o ndjson cannot be combined with --detach, which prints no events");
  }
  return OkStatus();
}

grpc::Status CreatePlan(Session& session, const PlanArgs& args, v1::Plan& plan) {
  const v1::CreatePlanRequest request = RequestOf(args);
  v1::CreatePlanResponse response;
  const grpc::Status status = session.Call(session.connection().rollouts(), &Rollouts::CreatePlan,
                                           request, response, kPlanTimeout);
  plan.Swap(response.mutable_plan());
  return status;
}

void AddPlans(ArgParser& app, Command& selected) {
  auto args = std::make_shared<PlanArgs>();
  ArgParser* sub =
      app.add_subcommand("plan", "Plan an upgrade without changing anything (dry run)");
  AddTarget(sub, *args);
  AddOutsideWindow(sub, *args);
  sub->get_option("name")->required(false);
  AddChoice(sub, args->choice);
  sub->add_option("-o,--out", args->out, "Write the plan to this file")->type_name("FILE");
  sub->add_flag("--dry-run")->Hide();
  OnRun(sub, selected, args, &MakePlan);
  Declare(sub, selected, {.path = local::PathUse::kProject, .login = local::LoginTo::kNamedOrAll});

  args = std::make_shared<PlanArgs>();
  sub = app.add_subcommand("apply", "Start a plan and watch it");
  AddName(sub, "plan", args->plan, "PLAN", "Plan ID, or a file written by `plan -o`");
  AddStart(sub, *args);
  OnRun(sub, selected, args, &Apply);

  auto several = std::make_shared<SeveralArgs>();
  sub = app.add_subcommand("upgrade", "Plan, confirm, start and watch an upgrade");
  AddTarget(sub, *several);
  AddOutsideWindow(sub, *several);
  sub->get_option("name")->required(false);
  AddSeveral(sub, *several);
  sub->add_option("--max-backup-age", several->max_backup_age,
                  "Afterwards, remove Drover's backups that are older than this, such as 14d")
      ->type_name("DURATION")
      ->check([](const std::string& text) {
        return ParseDuration(text) >= Millis(1000) ? std::string()
                                                   : "expected a duration such as 36h or 14d";
      });
  sub->add_option("--keep-backups", several->keep_backups,
                  "Afterwards, remove Drover's backups and pulled images from before the last N "
                  "upgrades; with --unattended, also backups that fill a disk")
      ->type_name("N")
      ->check([](const std::string& text) {
        return text.find_first_not_of('0') == std::string::npos ? "N must be at least 1"
                                                                : std::string();
      });
  AddDryRun(sub, *several);
  AddStart(sub, *several);
  AddContinue(sub, several->may_continue);
  AddUnattended(sub, *several);
  AddResticOptions(sub, several->restic);
  AddMoveData(sub, *several);
  AddRehearseFirst(sub, *several);
  OnRun(sub, selected, several, &Roll);
  Declare(sub, selected,
          {.path = local::PathUse::kProject,
           .down = local::WhenDown::kStart,
           .login = local::LoginTo::kNamedOrAll});

  several = std::make_shared<SeveralArgs>();
  several->kind = v1::ROLLOUT_KIND_RESTART;
  sub = app.add_subcommand("restart", "Plan, confirm, start and watch a rolling restart");
  AddName(sub, "name", several->cluster, "CLUSTER", "Cluster name")->required(false);
  AddSeveral(sub, *several);
  sub->add_option("--members", several->members, "Restart only the nodes with these names")
      ->delimiter(',')
      ->type_name("A,B");
  sub->add_option("--image", several->image, "Full reference of another image of the same version")
      ->type_name("REF");
  sub->add_flag("--leave-failed", several->leave_failed,
                "If a node fails, do not return to its previous container");
  AddMinHealthyTime(sub, *several);
  AddExceptions(sub, *several);
  AddOutsideWindow(sub, *several);
  AddDowntime(sub, *several);
  AddDryRun(sub, *several);
  AddStart(sub, *several);
  AddContinue(sub, several->may_continue);
  OnRun(sub, selected, several, &Roll);
  Declare(sub, selected, {.path = local::PathUse::kProject, .login = local::LoginTo::kNamedOrAll});
}

void AddAdopt(ArgParser& clusters, Command& selected) {
  auto args = std::make_shared<PlanArgs>();
  args->adopt = true;
  ArgParser* sub = clusters.add_subcommand(
      "adopt", "Finish an upgrade that was aborted, or whose controller is lost");
  AddName(sub, "name", args->cluster, "CLUSTER", "Cluster name");
  sub->add_option("--to", args->to,
                  "Target version (default: the one recorded in the upgrade's snapshot)")
      ->type_name("VERSION");
  sub->add_option("--image", args->image,
                  "Full target image reference (default: the current image with a new tag)")
      ->type_name("REF");
  sub->add_flag("--from-files", args->from_files, "Edit no Compose file");
  AddDowntime(sub, *args);
  AddWaive(sub, args->waive);
  AddDryRun(sub, *args);
  AddStart(sub, *args);
  OnRun(sub, selected, args, &Adopt);
}

}  // namespace drover::cli
