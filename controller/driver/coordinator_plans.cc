// The checks and plans of upgrades and restarts. Those of rollbacks are in coordinator_undo.cc.
#include "common/base/version_range.h"
#include "controller/driver/find_rollout.h"
#include "controller/driver/live_coordinator.h"
#include "controller/driver/new_id.h"
#include "controller/driver/targets.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/control.h"
#include "controller/rollout/hooks/hook_undo.h"
#include "controller/rollout/planning/from_files.h"
#include "controller/rollout/planning/safeguards.h"
#include "controller/rollout/planning/services.h"
#include "controller/rollout/planning/snapshots/backup.h"
#include "controller/rollout/rollback/rollback.h"
#include "controller/rollout/rollback/undo_plan.h"
#include "controller/rollout/writes/unkept_history.h"

namespace drover::driver {
namespace {

// Nodes on two versions cannot be backed up for the older one. So without a repository, only an
// upgrade that finishes another can go on, while the hosts have that one's volume backups.
Status RelyOnEarlierBackups(store::RolloutStore& store, WorldObserver& observer,
                            const rollout::ClusterSpec& spec, const rollout::World& world,
                            rollout::PlanRequest* request) {
  if (request->kind != rollout::Kind::kUpgrade || !rollout::RunsSeveralVersions(world.cluster))
    return OkStatus();
  request->without_repository = false;
  DROVER_ASSIGN_OR_RETURN(const rollout::UpgradeHistory history, LoadHistory(store, spec.name));
  const auto first = std::ranges::find_if(history.rollouts(), [&](const rollout::Rollout& one) {
    return one.plan->links && NewImageRan(one) && history.UndoneBy(one.id.str()) == nullptr;
  });
  if (first == history.rollouts().end() || first->plan->backup != rollout::Backup::kColdCopies ||
      first->plan->ClusterUuid() != world.cluster.cluster_uuid ||
      rollout::ParseVersion(first->plan->from_version) != rollout::LowestVersion(world.cluster))
    return OkStatus();
  ObserveOptions options{.repository = false};
  options.request.tier = 2;  // lists the volume backups
  const rollout::World hosts = observer.Observe(spec, options);
  request->without_repository = std::ranges::all_of(first->plan->members, [&](const auto& node) {
    return hosts.cold_copies.contains(rollout::CopyName(node, first->backups.links().set.name));
  });
  return OkStatus();
}

Status CheckRangeApplies(const rollout::PlanRequest& request, const rollout::ClusterSpec& spec) {
  if (!IsVersionRange(request.to_version) || MayNeedLookup(request, spec)) return OkStatus();
  return InvalidArgument(
      "--to " + request.to_version + " does not apply to " + spec.name +
      ": a service, an adopted upgrade and a rollout from files need an exact version");
}

}  // namespace

StatusOr<rollout::World> LiveCoordinator::ObserveForPlan(const rollout::PlanRequest& request,
                                                         const rollout::ClusterSpec& spec,
                                                         bool with_cost,
                                                         const rollout::World& nodes) {
  rollout::World world = observer_.Observe(spec, {.settled = true,
                                                  .reconnected = true,
                                                  .images = true,
                                                  .inspection = true,
                                                  .preflight = true,
                                                  .request = request,
                                                  .snapshot_base = with_cost,
                                                  .version = rollout::LowestVersion(nodes.cluster),
                                                  .home = HomeOfNodes(nodes.cluster)});
  DROVER_ASSIGN_OR_RETURN(world.unfinished_restore, UnfinishedRestoreOf(request.cluster));
  DROVER_ASSIGN_OR_RETURN(const auto history, LoadHistory(store_, request.cluster));
  world.unkept_writes = FindUnkeptWrites(history);
  if (!spec.hooks.empty()) {
    DROVER_ASSIGN_OR_RETURN(const auto newest, List(request.cluster, 1));
    if (!newest.empty() && rollout::HasEnded(newest.front().phase)) {
      world.unverified_nodes = rollout::NodesLeftDrained(newest.front());
    }
  }
  DROVER_ASSIGN_OR_RETURN(const auto open, OpenRollouts(store_, request.cluster));
  for (const rollout::Rollout& rollout : open) {
    if (rollout::Ends(request, rollout)) continue;
    world.other_rollout = rollout.id.str();
    const auto& drain = rollout.plan->request.drain;
    if (drain) world.other_drains = drain->host;
    world.other_works = drain || rollout.phase != rollout::Phase::kPaused;
  }
  return world;
}

StatusOr<std::vector<rollout::CheckResult>> LiveCoordinator::Check(
    const rollout::PlanRequest& request) {
  DROVER_RETURN_IF_ERROR(rollout::CheckWaivers(request.waivers));
  DROVER_RETURN_IF_ERROR(rollout::CheckOwnBackup(request));
  DROVER_ASSIGN_OR_RETURN(const rollout::ClusterSpec spec, find_spec_(request.cluster));
  DROVER_RETURN_IF_ERROR(rollout::CheckServiceRequest(request, spec));
  rollout::PlanRequest wanted = rollout::CompletedByFile(request, spec);
  DROVER_RETURN_IF_ERROR(CheckRangeApplies(wanted, spec));
  if (MayNeedLookup(wanted, spec)) {
    DROVER_ASSIGN_OR_RETURN(const auto rejected, FindRejected(store_, spec.name));
    DROVER_ASSIGN_OR_RETURN(
        ExactTarget exact,
        MakeTargetExact(agents_, wanted, spec, observer_.ObserveNodes(spec), rejected));
    wanted = std::move(exact.request);
    if (exact.reached) wanted.to_version.clear();
  }
  // A plan also says what is wrong with a target that is no version.
  if (wanted.HasTarget() &&
      (rollout::TargetsImages(wanted) || !rollout::ParseVersion(wanted.to_version))) {
    DROVER_ASSIGN_OR_RETURN(rollout::Plan plan, Draft(wanted));
    return std::move(plan.checks);
  }
  DROVER_ASSIGN_OR_RETURN(const rollout::World world, ObserveForPlan(wanted, spec, false));
  DROVER_RETURN_IF_ERROR(RelyOnEarlierBackups(store_, observer_, spec, world, &wanted));
  return rollout::RunChecks(wanted, spec, world);
}

StatusOr<rollout::Plan> LiveCoordinator::Draft(const rollout::PlanRequest& wanted) {
  DROVER_ASSIGN_OR_RETURN(const rollout::ClusterSpec spec, find_spec_(wanted.cluster));
  DROVER_RETURN_IF_ERROR(CheckRangeApplies(wanted, spec));
  ExactTarget exact{wanted};
  rollout::World nodes;
  if (MayNeedLookup(wanted, spec)) {
    nodes = observer_.ObserveNodes(spec);
    DROVER_ASSIGN_OR_RETURN(const auto rejected, FindRejected(store_, spec.name));
    DROVER_ASSIGN_OR_RETURN(exact, MakeTargetExact(agents_, wanted, spec, nodes, rejected));
  }
  if (exact.reached) {
    rollout::PlanRequest no_target;
    no_target.cluster = wanted.cluster;
    no_target.kind = rollout::Kind::kRestart;
    DROVER_ASSIGN_OR_RETURN(const auto world, ObserveForPlan(no_target, spec, false, nodes));
    return rollout::MakeEmptyPlan(PlanId(NewId()), exact.request, spec, world);
  }
  if (rollout::PrefersFullRestart(exact.request, spec)) {
    rollout::PlanRequest full = exact.request;
    full.strategy = rollout::Strategy::kFull;
    StatusOr<rollout::Plan> plan = DraftFor(full, spec, nodes);
    if (plan.ok() && plan->Startable()) return plan;
    if (!plan.ok()) return DraftFor(exact.request, spec, nodes);
    const rollout::CheckResult& block =
        *std::ranges::find(plan->checks, rollout::Verdict::kBlock, &rollout::CheckResult::verdict);
    StatusOr<rollout::Plan> rolling = DraftFor(exact.request, spec, nodes);
    if (rolling.ok() && rolling->Startable()) {
      if (rolling->links) return rolling;
      rolling->checks.push_back(rollout::Judge(
          {.id = "V1", .title = "Volume backup", .repeat = rollout::Repeat::kOnce},
          rollout::Warn(
              "no volume backup is taken, because " + block.id + " blocks that: " + block.evidence,
              block.remedy),
          {}));
      return rolling;
    }
    // The refusal must not ask for a repository that only the rolling upgrade needs.
    return wanted.unattended || spec.snapshot.is_optional ? plan : rolling;
  }
  return DraftFor(exact.request, spec, nodes);
}

StatusOr<rollout::Plan> LiveCoordinator::DraftFor(const rollout::PlanRequest& wanted,
                                                  const rollout::ClusterSpec& spec,
                                                  const rollout::World& nodes) {
  rollout::PlanRequest request = rollout::CompletedByFile(wanted, spec);
  if (request.follow_path) {
    // Hosts are asked about the image of the first hop, so that has to be known before.
    DROVER_ASSIGN_OR_RETURN(request, rollout::FirstHop(wanted, spec, nodes));
  }
  if (rollout::TargetsImages(request)) {
    // The hosts are asked whether the images contain that version.
    request = rollout::ResolveTarget(
        request, spec, observer_.Observe(spec, {.repository = false, .reconnected = true}));
  }
  DROVER_ASSIGN_OR_RETURN(const rollout::History history, store_.TimingsOf(request.cluster));
  const bool with_cost = !request.adopt && !request.own_backup;
  DROVER_ASSIGN_OR_RETURN(const auto world, ObserveForPlan(request, spec, with_cost, nodes));
  DROVER_RETURN_IF_ERROR(RelyOnEarlierBackups(store_, observer_, spec, world, &request));
  return rollout::MakePlan(PlanId(NewId()), request, spec, world, history);
}

StatusOr<std::shared_ptr<const rollout::Plan>> LiveCoordinator::CreatePlan(
    const rollout::PlanRequest& request, const std::string& by) {
  rollout::PlanRequest complete = request;
  DROVER_RETURN_IF_ERROR(CompleteTakeover(&complete));
  DROVER_ASSIGN_OR_RETURN(rollout::Plan plan, Draft(complete));
  plan.created_by = by;
  DROVER_RETURN_IF_ERROR(store_.SavePlan(plan));
  return std::make_shared<const rollout::Plan>(std::move(plan));
}

StatusOr<std::shared_ptr<const rollout::Plan>> LiveCoordinator::GetPlan(const std::string& id) {
  return store_.LoadPlan(PlanId(id));
}

}  // namespace drover::driver
