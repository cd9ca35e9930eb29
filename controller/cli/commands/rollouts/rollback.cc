// `drover rollback`, which has a goal, and `drover rollout rollback` and `revert`, which name a
// rollout.
#include <algorithm>
#include <utility>
#include "common/base/quoting.h"
#include "controller/cli/commands/commands.h"
#include "controller/cli/commands/rollouts/follow_route.h"
#include "controller/cli/commands/rollouts/keep_writes.h"
#include "controller/cli/commands/rollouts/plan.h"
#include "controller/cli/local/mode.h"
#include "controller/cli/local/planning.h"
#include "controller/cli/local/registry.h"
#include "controller/cli/render/plan.h"
#include "controller/cli/watch/watch.h"

namespace drover::cli {
namespace {

// Tier 0: nothing has to be undone but the rollout itself.
Exit AbortInstead(Session& session, const RollBackArgs& args, const v1::Rollout& rollout) {
  const bool returned = rollout.returned_to_service();
  session.Say(
      std::string(
          returned
              ? "Drover has already returned to the old version, so this only ends the upgrade. "
              : "The new image has opened no volume. Drover ends the upgrade, and starts the nodes "
                "that it stopped with the old image. ") +
      "No data is lost.");
  if (args.plan_only) {
    session.Say(kDryRunEnding);
    return session.Show(rollout, {});
  }
  if (!session.Confirm("\nEnd the upgrade now?", args.yes)) return Exit::kError;
  v1::AbortRolloutRequest request;
  request.set_id(rollout.id());
  request.set_reason("rolled back");
  request.set_confirmation(ConfirmationOf(rollout, v1::ACTION_KIND_ABORT));
  v1::AbortRolloutResponse response;
  const grpc::Status status = session.Call(
      session.connection().rollouts(), &v1::RolloutService::Stub::AbortRollout, request, response);
  if (!status.ok()) return session.Fail(status);
  if (args.detach) return Detach(session, response.rollout());
  // Scripts get every event.
  const uint64_t since = session.is_table() ? rollout.sequence() : 0;
  const Exit exit = Watch(session, {.id = rollout.id(), .since = since});
  return (returned || args.may_continue) && exit == Exit::kAborted
             ? ExitByNodes(session, rollout.cluster())
             : exit;
}

// The options also replace one that does not work.
bool NeedsAdminCertificate(const RollBackArgs& args, const v1::Plan& plan) {
  return std::ranges::any_of(plan.checks(), &v1::CheckResult::needs_admin_certificate) ||
         !args.admin.certificate.empty();
}

// False if the owner names none.
StatusOr<bool> StoreAdminCertificateOf(Session& session, const std::string& cluster,
                                       const RollBackArgs& args) {
  DROVER_ASSIGN_OR_RETURN(const auto registered, local::RegisteredClusters(session));
  const auto known = std::ranges::find(registered, cluster, &local::ClusterFile::name);
  if (known == registered.end()) return false;
  DROVER_ASSIGN_OR_RETURN(const local::ClusterFile file,
                          WithAdminCertificate(session, *known, args.admin, !args.yes));
  if (file.text == known->text) return false;
  DROVER_ASSIGN_OR_RETURN(const SavedClusterFile saved,
                          ApplyAndSave(session, file, &*known, /*creates=*/false));
  if (session.local() == nullptr)
    session.Say("The controller keeps the admin certificate" +
                (saved.path.empty() ? ". Your copy of the cluster file lacks it; the present one "
                                      "is in: drover cluster show " +
                                          cluster + " -o yaml"
                                    : ", and " + saved.path + " names it."));
  return true;
}

bool IsRunning(Session& session, const v1::FindRouteRequest& rollback, uint32_t tier) {
  v1::FindRouteResponse route;
  return session
             .Call(session.connection().rollouts(), &v1::RolloutService::Stub::FindRoute, rollback,
                   route, kPlanTimeout)
             .ok() &&
         route.step() == v1::ROUTE_STEP_ATTACH && !route.is_preliminary() &&
         route.rollout().tier() == tier;
}

Exit RollBackLastUpgrade(Session& session, const RollBackArgs& given) {
  const std::string cluster = local::ClusterNamed(session.local(), given.id);
  if (const grpc::Status found = FindCluster(session, cluster); !found.ok())
    return session.Fail(found);
  RollBackArgs args = given;
  if (args.revert) {
    if (args.tier > 0 || args.accept_loss || args.keep_writes || args.may_continue ||
        !args.admin.certificate.empty() || !args.admin.key.empty())
      return session.Fail(
          "--revert excludes --tier, --accept-loss, --keep-writes, --continue and the admin "
          "certificate; omit them");
    args.id = cluster;
    return RollBack(session, args);
  }
  if (args.keep_writes && args.discard_writes)
    return session.Fail("--keep-writes and --discard-writes exclude each other; give one of them");
  if (args.keep_writes) {
    // The copy is checked first, and may need the certificate.
    if (!args.plan_only && !args.admin.certificate.empty()) {
      const StatusOr<bool> stored = StoreAdminCertificateOf(session, cluster, args);
      if (!stored.ok()) return session.Fail(stored.status());
    }
    if (const std::optional<Exit> exit = KeepWritesLater(session, cluster, args)) return *exit;
  }
  args.id.clear();
  args.cluster = cluster;
  RoutedCommand command;
  command.request.mutable_goal()->set_cluster(cluster);
  command.request.mutable_goal()->set_kind(v1::ROLLOUT_KIND_ROLLBACK);
  if (args.discard_writes) command.request.set_discard_writes(true);
  if (args.accept_loss) command.request.set_accept_loss(true);
  // With a tier, the owner has chosen the step.
  if (given.tier > 0 && !IsRunning(session, command.request, given.tier))
    return RollBack(session, args);
  command.plan = [&](const v1::FindRouteResponse* route, bool /*is_first*/) {
    const bool ends = route != nullptr && route->needs_continue();
    args.ends = ends ? route->rollout().id() : "";
    return RollBack(session, args);
  };
  PlanArgs common;
  common.cluster = cluster;
  common.yes = given.yes;
  common.dry_run = given.plan_only;
  common.detach = given.detach;
  common.may_continue = given.may_continue;
  return FollowRoute(session, common, command);
}

}  // namespace

Exit RollBack(Session& session, const RollBackArgs& args) {
  if (args.tier > 3) {
    return session.Fail("--tier " + std::to_string(args.tier) + ": expected 1, 2 or 3");
  }
  if (args.plan_only && !args.admin.certificate.empty())
    return session.Fail(
        "a dry run stores no certificate. Omit --dry-run: the rollback shows its plan before it "
        "asks");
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
  if (args.discard_writes) request.set_discard_writes(true);
  if (args.accept_loss) request.set_accept_loss(true);
  if (!args.ends.empty()) request.set_ends(args.ends);
  for (const std::string& check : args.waive.checks) request.add_waive(check);
  request.set_waive_reason(args.waive.reason);
  v1::RollBackRolloutResponse response;
  const auto ask = [&] {
    return session.Call(session.connection().rollouts(), &v1::RolloutService::Stub::RollBackRollout,
                        request, response, kObserveTimeout);
  };
  grpc::Status status = ask();
  if (status.ok() && !args.plan_only && NeedsAdminCertificate(args, response.plan())) {
    const StatusOr<bool> stored = StoreAdminCertificateOf(session, response.plan().cluster(), args);
    if (!stored.ok()) return session.Fail(stored.status());
    if (*stored) status = ask();
  }
  if (!status.ok()) return session.Fail(status);
  if (!response.has_plan()) return AbortInstead(session, args, response.rollout());
  if (const local::Mode* mode = session.local(); mode != nullptr && !mode->path.empty() &&
                                                 session.options().cluster.empty() &&
                                                 !args.cluster.empty())
    mode->hints.KeepPathCommand("rollback " + ShellWord(mode->path),
                                "rollout rollback " + response.plan().undoes());
  if (!args.plan_only) return RunPlan(session, start, response.plan());
  const Exit exit =
      session.Show(response.plan(), local::PlanLines(response.plan(), session.OutView()));
  if (exit != Exit::kOk) return exit;
  if (IsBlocked(response.plan())) return Exit::kRefused;
  v1::GetControllerResponse controller;
  if (session
          .Call(session.connection().fleet(), &v1::FleetService::Stub::GetController,
                v1::GetControllerRequest(), controller)
          .ok() &&
      !controller.page().empty())
    session.Say("To start it in the web UI: " + Sanitize(controller.page()) + "/#/plan/" +
                response.plan().id());
  session.Say(session.options().verbose
                  ? "nothing was changed; start it with: drover apply " + response.plan().id()
                  : kDryRunEnding);
  return Exit::kOk;
}

void AddRollBackOptions(ArgParser* sub, RollBackArgs& args) {
  if (!args.revert) {
    sub->add_option("--tier", args.tier,
                    "1: rebuild nodes from replicas; 2: restore volume backups; 3: restore the "
                    "snapshot into a new cluster (default: the best available)")
        ->type_name("N");
  }
  sub->add_flag("--discard-writes", args.discard_writes,
                args.revert ? "Give up what clients have written since the rollback"
                            : "Give exactly the backup, without what clients have written since");
  if (!args.revert) {
    sub->add_flag("--accept-loss", args.accept_loss,
                  "Go back even if some writes cannot be kept, and keep the others");
  }
  AddWaive(sub, args.waive);
  sub->add_flag("--accept-downtime")->Hide();  // an upgrade has needed it
  sub->add_flag("--dry-run,--plan", args.plan_only, "Show the plan, and change nothing");
  if (!args.revert) AddAdminCertificateOptions(sub, args.admin);
  sub->add_flag("-y,--yes", args.yes, "Do not ask for confirmation");
  sub->add_flag("--detach", args.detach, "Start it without watching it");
}

void AddRollBack(ArgParser& app, Command& selected) {
  auto args = std::make_shared<RollBackArgs>();
  ArgParser* sub =
      app.add_subcommand("rollback", "Roll back the last upgrade, and keep the writes since");
  AddName(sub, "name", args->id, "CLUSTER", "Cluster name");
  AddRollBackOptions(sub, *args);
  AddContinue(sub, args->may_continue);
  sub->add_flag(
      "--keep-writes", args->keep_writes,
      "Merge the writes that a rollback has not kept. After a new upgrade, it rolls that back");
  sub->add_flag("--revert", args->revert,
                "Undo the last rollback: return to the data and version from before it");
  OnRun(sub, selected, args, &RollBackLastUpgrade);
  Declare(sub, selected, {.path = local::PathUse::kHistory});
}

}  // namespace drover::cli
