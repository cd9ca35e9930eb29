#include <sys/stat.h>

#include <optional>

#include "common/base/files.h"
#include "common/base/version_range.h"
#include "controller/cli/backup/backup.h"
#include "controller/cli/backup/restic.h"
#include "controller/cli/commands/campaign.h"
#include "controller/cli/commands/cluster_now.h"
#include "controller/cli/commands/commands.h"
#include "controller/cli/commands/keep_backups.h"
#include "controller/cli/commands/move_first.h"
#include "controller/cli/commands/plan.h"
#include "controller/cli/commands/plan_args.h"
#include "controller/cli/commands/repair.h"
#include "controller/cli/commands/several.h"
#include "controller/cli/local/mode.h"
#include "controller/cli/local/planning.h"
#include "controller/cli/local/stopped_project.h"
#include "controller/cli/older_history.h"
#include "controller/cli/output.h"
#include "controller/cli/render/format.h"
#include "controller/cli/render/plan.h"
#include "controller/cli/render/text.h"
#include "controller/cli/unattended/unattended.h"
#include "controller/cli/watch/watch.h"

namespace drover::cli {
namespace {

using Rollouts = v1::RolloutService::Stub;

Exit MakePlan(Session& session, const PlanArgs& given) {
  const PlanArgs args = local::WithDefaults(session, given);
  const Status which = CheckWhich(args, "drover plan");
  if (!which.ok()) return session.Fail(which);
  if (!args.choice.empty()) {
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
                                            : local::PlanLines(session, plan, session.OutView()));
  if (exit != Exit::kOk) return exit;
  if (move) session.Say("nothing was changed; to run both steps: " + UpgradeCommand(args));
  if (IsBlocked(plan)) return Exit::kRefused;
  if (ChangesNothing(plan)) return Exit::kOk;
  local::ExplainImpact(session, plan);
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
  session.Say("follow it with: drover rollout watch " + rollout.id());
  return exit;
}

// Shows the plan and asks for it. Nothing: it may start.
std::optional<Exit> Refusal(Session& session, const PlanArgs& args, const v1::Plan& plan) {
  session.Explain(
      local::PlanLines(session, plan, session.is_table() ? session.OutView() : session.ErrView()));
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
  const bool is_way = !plan.final_version().empty();
  const std::string versions =
      Versions(plan.from_version(), is_way ? plan.final_version() : plan.to_version());
  const std::string hops = is_way ? ", in " + std::to_string(plan.hops_size()) + " hops," : "";
  const std::string verb = plan.reverts().empty() ? KindWord(plan.kind()) : "revert";
  const std::string what =
      verb + " " + plan.cluster() + (versions.empty() ? "" : " " + versions) + hops;
  if (!session.Confirm("\n" + (session.is_short() && !is_way ? "Start" : what) + " now?",
                       args.yes)) {
    session.Say("not started: nothing was changed; to start it later: " +
                (args.backup_only || args.restic.given() ? "run the same command again"
                 : is_way                                ? UpgradeCommand(args)
                                                         : "drover apply " + plan.id()));
    return Exit::kError;
  }
  return std::nullopt;
}

Exit Start(Session& session, const PlanArgs& args, const v1::Plan& plan,
           bool is_confirmed = false) {
  if (ChangesNothing(plan)) {
    const Lines lines = RenderPlan(plan, session.ErrView());
    const bool only_events = session.options().format == Format::kNdjson;
    if (only_events) session.SayLines(lines);
    const Exit exit = only_events ? Exit::kOk : session.Show(plan, lines);
    if (!args.unattended) WarnOfUnhealthyNodes(session, plan.cluster());
    return exit;
  }
  if (auto exit = is_confirmed ? std::nullopt : Refusal(session, args, plan)) return *exit;
  v1::StartRolloutRequest request;
  request.set_plan_id(plan.id());
  v1::StartRolloutResponse response;
  const grpc::Status status = session.CallToStart(
      session.connection().rollouts(), &Rollouts::StartRollout, request, response, kObserveTimeout);
  if (status.ok()) {
    if (args.yes || session.options().verbose) session.Explain({Line()});
    if (args.detach) return Detach(session, response.rollout());
    const Exit exit = Watch(session, {.id = response.rollout().id()});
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

// What can't work is refused before anything is called, and what is wrong is said first.
Status CanRun(const Session& session, const PlanArgs& args) {
  DROVER_RETURN_IF_ERROR(CheckCommand(args));
  if (session.options().format == Format::kNdjson && args.detach) {
    return InvalidArgument("-o ndjson cannot be combined with --detach, which prints no events");
  }
  return OkStatus();
}

// A range could mean a newer release by the time of the last hop.
PlanArgs AsConfirmed(PlanArgs args, const v1::Plan& plan) {
  if (!IsVersionRange(args.to)) return args;
  args.to = plan.final_version();
  args.via.clear();
  for (const v1::Hop& hop : plan.hops()) args.via.push_back(hop.to_version());
  return args;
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

// A way over several versions is the controller's: it works out each hop from what the cluster runs
// then.
Exit Upgrade(Session& session, const PlanArgs& given) {
  const PlanArgs args = local::WithDefaults(session, given);
  const Status can = CanRun(session, args);
  if (!can.ok()) return session.Fail(can);
  if (const std::optional<Exit> attached = local::Attach(session, args)) {
    if (*attached == Exit::kPartlyUpgraded) ExplainHalfway(session, args, args.to);
    if (*attached == Exit::kOk) WarnOfUnhealthyNodes(session, args.cluster);
    return *attached;
  }
  v1::Plan plan;
  const grpc::Status status = CreatePlan(session, args, plan);
  if (!status.ok()) return session.Fail(status);
  const auto move = PlanMoveFirst(session, args, plan);
  return move ? MoveAndUpgrade(session, args, *move, plan) : RunPlan(session, args, plan);
}

// The checks of an upgrade need a running cluster.
Exit StartAndUpgrade(Session& session, const PlanArgs& args) {
  const local::Mode* mode = session.local();
  const bool is_stopped =
      mode != nullptr && (mode->starts_nodes || local::OpenRepair(session).has_value());
  if (!is_stopped) return Upgrade(session, args);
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
      args.kind == v1::ROLLOUT_KIND_RESTART ? "drover restart" : "drover upgrade";
  const Status which = CheckWhich(args, command);
  if (!which.ok()) return session.Fail(which);
  if (const Status usable = CheckUpload(session, args); !usable.ok())
    return args.unattended ? ReportFailures(session, {{Exit::kError, Message(usable)}})
                           : session.Fail(usable);
  if (args.unattended && (args.wave.empty() || !args.choice.empty()))
    return UpgradeUnattended(session, args);
  if (!args.choice.empty()) return KeepNewestBackups(session, args, StartCampaign(session, args));
  if (args.wave.empty()) {
    const Exit exit = StartAndUpgrade(session, args);
    return KeepNewestBackups(session, local::WithDefaults(session, args),
                             WithUpload(session, exit, UploadAfterUpgrade(session, args, exit)));
  }
  return session.Fail(
      "wave options apply to several clusters: use --selector env=prod or --all instead of " +
      args.cluster);
}

// Tier 0: nothing has to be undone but the rollout itself.
Exit AbortInstead(Session& session, const RollBackArgs& args, const v1::Rollout& rollout) {
  const bool returned = rollout.returned_to_service();
  session.Say(
      "rollback of " + rollout.id() +
      (returned
           ? ": Drover has already returned to the old version, so this only ends the rollout. "
           : ": the new image has opened no volume. "
             "Drover aborts the rollout and starts the nodes that it stopped with the old "
             "image. ") +
      "No data is lost.");
  if (args.plan_only) return Exit::kOk;
  if (!session.Confirm("\nabort rollout " + rollout.id() + " now?", args.yes)) return Exit::kError;
  v1::AbortRolloutRequest request;
  request.set_id(rollout.id());
  request.set_reason("rolled back");
  v1::AbortRolloutResponse response;
  const grpc::Status status =
      session.Call(session.connection().rollouts(), &Rollouts::AbortRollout, request, response);
  if (!status.ok()) return session.Fail(status);
  if (args.detach) return Detach(session, response.rollout());
  // Scripts get every event.
  const uint64_t since = session.is_table() ? rollout.sequence() : 0;
  const Exit exit = Watch(session, {.id = rollout.id(), .since = since});
  return returned && exit == Exit::kAborted ? Exit::kOk : exit;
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
  return Start(session, args, response.plan());
}

}  // namespace

grpc::Status CreatePlan(Session& session, const PlanArgs& args, v1::Plan& plan) {
  const v1::CreatePlanRequest request = RequestOf(args);
  v1::CreatePlanResponse response;
  const grpc::Status status = session.Call(session.connection().rollouts(), &Rollouts::CreatePlan,
                                           request, response, kPlanTimeout);
  plan.Swap(response.mutable_plan());
  if (status.ok() && args.from_files && !plan.has_changed()) {
    return {grpc::StatusCode::FAILED_PRECONDITION, kNoFromFiles};
  }
  if (status.ok() && args.unattended && !plan.unattended())
    return {grpc::StatusCode::FAILED_PRECONDITION, kNoUnattended};
  return status;
}

Exit RunPlan(Session& session, const PlanArgs& args, const v1::Plan& plan, bool is_confirmed) {
  if (plan.final_version().empty()) return Start(session, args, plan, is_confirmed);
  if (auto exit = is_confirmed ? std::nullopt : Refusal(session, args, plan)) return *exit;
  session.Explain({Line()});
  const Exit exit = StartWay(session, AsConfirmed(args, plan));
  if (exit == Exit::kPartlyUpgraded) {
    ExplainHalfway(session, args, plan.final_version());
  } else if (exit != Exit::kOk && exit != Exit::kPaused && exit != Exit::kWatchEnded) {
    session.Say("to run the remaining hops once no rollout is active: " + UpgradeCommand(args));
  }
  return exit;
}

Exit RollBack(Session& session, const RollBackArgs& args) {
  if (args.tier > 3) {
    return session.Fail("--tier " + std::to_string(args.tier) + ": expected 1, 2 or 3");
  }
  PlanArgs start;
  start.yes = args.yes || args.plan_only;
  start.detach = args.detach;
  const Status can = CanRun(session, start);
  if (!can.ok()) return session.Fail(can);
  v1::RollBackRolloutRequest request;
  request.set_id(args.id);
  if (!args.cluster.empty()) request.set_cluster(args.cluster);
  request.set_tier(args.tier);
  request.set_revert(args.revert);
  for (const std::string& check : args.waive.checks) request.add_waive(check);
  request.set_waive_reason(args.waive.reason);
  v1::RollBackRolloutResponse response;
  const auto ask = [&] {
    return session.Call(session.connection().rollouts(), &Rollouts::RollBackRollout, request,
                        response, kObserveTimeout);
  };
  grpc::Status status = ask();
  // An older controller ignores the cluster, and finds no rollout with that ID.
  if (request.has_cluster() && status.error_code() == grpc::StatusCode::NOT_FOUND) {
    request.clear_cluster();
    status = older::FindLastUpgrade(session, args.cluster, *request.mutable_id());
    if (status.ok()) status = ask();
  }
  if (!status.ok()) return session.Fail(status);
  if (args.revert && response.plan().reverts().empty()) {
    return session.Fail("this controller cannot revert a rollback: upgrade drover-controller");
  }
  if (!response.has_plan()) return AbortInstead(session, args, response.rollout());
  if (!args.plan_only) return Start(session, start, response.plan());
  const Exit exit =
      session.Show(response.plan(), local::PlanLines(session, response.plan(), session.OutView()));
  if (exit != Exit::kOk) return exit;
  if (IsBlocked(response.plan())) return Exit::kRefused;
  session.Say("nothing was changed; start it with: drover apply " + response.plan().id());
  return Exit::kOk;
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
  AddStart(sub, *several);
  AddUnattended(sub, *several);
  AddResticOptions(sub, several->restic);
  AddMoveData(sub, *several);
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
  // Taken as before, and not offered: there is only one.
  AddStrategy(sub, *several)->Hide();
  sub->add_flag("--leave-failed", several->leave_failed,
                "If a node fails, do not return to its previous container");
  AddMinHealthyTime(sub, *several);
  AddExceptions(sub, *several);
  AddOutsideWindow(sub, *several);
  AddDowntime(sub, *several);
  AddStart(sub, *several);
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
  AddStart(sub, *args);
  OnRun(sub, selected, args, &Upgrade);
}

}  // namespace drover::cli
