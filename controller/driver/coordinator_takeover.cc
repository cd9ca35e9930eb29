// The route to a goal, and how the start of a plan ends the open rollout.
#include <algorithm>

#include "common/base/printed_commands.h"
#include "common/base/version_range.h"
#include "controller/driver/find_rollout.h"
#include "controller/driver/live_coordinator.h"
#include "controller/driver/targets.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/control.h"
#include "controller/rollout/phases/preparing.h"
#include "controller/rollout/planning/from_files.h"
#include "controller/rollout/planning/health/node_health.h"
#include "controller/rollout/planning/services.h"
#include "controller/rollout/planning/wanted_image.h"
#include "controller/rollout/repair/repair_plan.h"
#include "controller/rollout/rollback/undo_plan.h"
#include "controller/rollout/route/same_request.h"
#include "controller/rollout/route/situation.h"

namespace drover::driver {
namespace {

// Then the plan says all that there is to say, and the hosts need not examine the nodes.
bool NeedsOnlyPlan(const rollout::PlanRequest& goal, const rollout::ClusterSpec& spec,
                   const rollout::World& nodes, const rollout::ContainerReports& reports) {
  const std::vector<rollout::NodeView>& seen = nodes.cluster.nodes;
  const auto works = [&nodes](const auto& report) {
    return !rollout::HealthOf(report.second, nodes.at).HasFault();
  };
  const auto target = rollout::ParseVersion(goal.to_version);
  return goal.kind != rollout::Kind::kRollback && !goal.repair &&
         nodes.cluster.rejections.empty() && seen.size() >= spec.members.size() &&
         reports.size() == spec.members.size() && std::ranges::all_of(reports, works) &&
         std::ranges::count(seen, seen.front().version, &rollout::NodeView::version) ==
             std::ssize(seen) &&
         !(target && target < rollout::LowestVersion(nodes.cluster));
}

// The version of an upgrade's goal, as far as it can be known now. A range means the target of the
// last upgrade, unless there is a newer release.
std::string ExactVersion(const rollout::PlanRequest& goal, const StatusOr<ExactTarget>& found,
                         const rollout::Situation& situation) {
  std::string version = found.ok() ? found->request.to_version : goal.to_version;
  if (const auto tag = rollout::ParseVersionTag(goal.image); tag && version.empty())
    version = tag->version.ToString();
  const rollout::Rollout* last = situation.upgrade;
  if (last == nullptr || last->phase == rollout::Phase::kSucceeded ||
      !rollout::NamesTarget(goal.to_version, *last->plan))
    return version;
  const bool is_newer =
      found.ok() && rollout::ParseVersion(version) > rollout::ParseVersion(last->plan->Target());
  return is_newer ? version : last->plan->Target();
}

std::vector<rollout::CheckResult> RunChecksOf(const rollout::Plan& plan,
                                              const rollout::World& world) {
  if (plan.undo) return rollout::RunUndoChecks(plan, world);
  if (plan.request.repair) return rollout::RunRepairChecks(plan, world);
  return rollout::RunChecks(plan.request, plan.spec, world);
}

}  // namespace

StatusOr<rollout::Route> LiveCoordinator::FindRoute(const rollout::PlanRequest& goal,
                                                    const std::string& by) {
  DROVER_ASSIGN_OR_RETURN(const rollout::ClusterSpec spec, find_spec_(goal.cluster));
  if (spec.service) return Unimplemented(spec.name + " is a service, which has no routes");
  DROVER_ASSIGN_OR_RETURN(const auto open, OpenRollouts(store_, spec.name));
  DROVER_ASSIGN_OR_RETURN(const auto restore, UnfinishedRestoreOf(spec.name));
  rollout::World nodes = observer_.ObserveNodes(spec);
  nodes.at = clock_.Now();
  if (open.empty() && !restore && NeedsOnlyPlan(goal, spec, nodes, observer_.LastReports(spec)))
    return rollout::Route();
  ObserveOptions options{.reconnected = true};
  options.request.kind = rollout::Kind::kRestart;
  options.request.repair = options.request.adopt = true;
  rollout::World world = observer_.Observe(spec, options);
  world.unfinished_restore = restore;
  if (!open.empty()) DROVER_RETURN_IF_ERROR(GetInspected(open.front().id.str()).status());
  DROVER_ASSIGN_OR_RETURN(const auto history, LoadHistory(store_, spec.name));
  const rollout::Situation situation = rollout::FindSituation(history, spec, world);
  rollout::PlanRequest exact = rollout::CompletedByFile(goal, spec);
  // A rollout that runs has chosen its release already.
  const bool is_running = !open.empty() && open.front().phase != rollout::Phase::kPaused;
  if (MayNeedLookup(goal, spec) && !goal.repair && !is_running) {
    DROVER_ASSIGN_OR_RETURN(const auto rejected, FindRejected(store_, spec.name));
    // The data of nodes that are down also says which releases are newer.
    if (const auto version = situation.Newest();
        version && nodes.cluster.nodes.empty() && IsVersionRange(goal.to_version))
      nodes = ReportedWorld(agents_, spec, version->ToString());
    const StatusOr<ExactTarget> found = MakeTargetExact(agents_, goal, spec, nodes, rejected);
    exact.to_version = ExactVersion(goal, found, situation);
    exact.image = FillVersion(goal.image, exact.to_version);
  }
  return rollout::FindRoute(situation, exact, by);
}

Status LiveCoordinator::CompleteTakeover(rollout::PlanRequest* request) {
  if (!request->takeover) return OkStatus();
  DROVER_ASSIGN_OR_RETURN(const rollout::Rollout open, Get(request->takeover->rollout));
  request->takeover.reset();
  if (rollout::HasEnded(open.phase)) return OkStatus();
  if (open.plan->spec.name != request->cluster || open.plan->request.drain) {
    return InvalidArgument("a plan of " + request->cluster + " cannot end rollout " +
                           open.id.str());
  }
  // The new plan would not ask for it.
  if (rollout::AwaitsApproval(open) && request->kind != rollout::Kind::kRollback) {
    return FailedPrecondition("rollout " + open.id.str() +
                              " needs an approval. To end it: " + printed::Abort(open.id.str()));
  }
  DROVER_RETURN_IF_ERROR(rollout::CanAsk(open, rollout::Request::kHandOver));
  rollout::Takeover& takeover = request->takeover.emplace();
  takeover.rollout = open.id.str();
  takeover.settings = open.cleanup.SettingsToRestore();
  takeover.transient = open.cleanup.LostTransient();
  if (open.cleanup.policies_stopped()) takeover.policies = open.cleanup.policies();
  for (const rollout::VotingExclusion& exclusion : open.cleanup.exclusions()) {
    if (exclusion.set) takeover.exclusions.push_back(exclusion.node);
  }
  return OkStatus();
}

// A plan that its checks refuse must leave the paused rollout as it is.
Status LiveCoordinator::CheckBeforeHandOver(const rollout::Plan& plan, Refusal* refusal) {
  DROVER_ASSIGN_OR_RETURN(const auto open, OpenRollouts(store_, plan.spec.name));
  const auto ends = [&plan](const auto& one) { return rollout::Ends(plan.request, one); };
  if (std::ranges::none_of(open, ends)) return OkStatus();
  DROVER_RETURN_IF_ERROR(loop_.Call<Status>([&] { return CheckStillFits(plan, refusal); },
                                            Unavailable("the controller is stopping")));
  rollout::Rollout checking;
  checking.plan = std::make_shared<const rollout::Plan>(plan);
  checking.phase = rollout::Phase::kChecking;
  rollout::ObserveWorld observation = rollout::ObservationForChecks(plan);
  observation.with_repository = !plan.undo && !plan.request.repair;
  ObserveOptions options = rollout::OptionsFor(observation, checking);
  options.reconnected = true;
  const rollout::World world =
      observer_.Observe(AppliedFile(plan.spec.name).value_or(plan.spec), options);
  const std::vector<rollout::CheckResult> checks = RunChecksOf(plan, world);
  const auto block =
      std::ranges::find(checks, rollout::Verdict::kBlock, &rollout::CheckResult::verdict);
  if (block == checks.end()) return OkStatus();
  const std::vector<std::string> lost = rollout::LostHosts(plan, world);
  *refusal = {.reason = lost.empty() ? RefusalReason::kCheck : RefusalReason::kHostsUnreachable,
              .checks = checks,
              .changes = {},
              .hosts = lost};
  return FailedPrecondition(block->id + " " + block->title + ": " + block->evidence);
}

// What the open rollout has yet to restore is in the plan.
Status LiveCoordinator::HandOver(const rollout::Plan& plan, const std::string& by) {
  const std::string reason = (plan.Reverts() ? "handed over to its revert "
                              : plan.undo    ? "handed over to rollback "
                                             : "replaced by rollout ") +
                             plan.id.str();
  for (const RolloutId& id : driver_->Active()) {
    const rollout::Rollout* rollout = driver_->Find(id);
    if (!rollout::Ends(plan.request, *rollout)) continue;
    DROVER_RETURN_IF_ERROR(rollout::CanAsk(*rollout, rollout::Request::kHandOver));
    DROVER_RETURN_IF_ERROR(Handle(id, rollout::Asked{rollout::Request::kHandOver, by, reason}));
  }
  return OkStatus();
}

Status LiveCoordinator::BeginOnLoop(const std::shared_ptr<const rollout::Plan>& plan,
                                    const std::string& by, Refusal* refusal) {
  if (fenced_) return FailedPrecondition("another controller has taken over; this one is stopping");
  // What was begun before has handed over, and would look stale.
  if (driver_->Find(RolloutId(plan->id.str())) == nullptr) {
    DROVER_RETURN_IF_ERROR(CheckStillFits(*plan, refusal));
    DROVER_RETURN_IF_ERROR(HandOver(*plan, by));
  }
  return driver_->Start(plan, by, clock_.Now());
}

}  // namespace drover::driver
