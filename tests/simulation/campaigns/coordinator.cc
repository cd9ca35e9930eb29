#include "tests/simulation/campaigns/coordinator.h"

#include <utility>

#include "controller/driver/open_times.h"
#include "controller/rollout/control.h"
#include "tests/simulation/run.h"

namespace drover::simulation {

SimCoordinator::SimCoordinator(store::RolloutStore& store, driver::RolloutDriver& driver,
                               Clock& clock, Look look, FindSite site)
    : store_(store),
      driver_(driver),
      clock_(clock),
      look_(std::move(look)),
      site_(std::move(site)) {}

StatusOr<rollout::World> SimCoordinator::Observe(const std::string& cluster) {
  rollout::World world = look_(cluster);
  hosts_ = world.hosts;
  return world;
}

StatusOr<std::vector<rollout::CheckResult>> SimCoordinator::Check(const rollout::PlanRequest&) {
  return Unimplemented("no campaign asks for it");
}

StatusOr<rollout::Plan> SimCoordinator::Draft(const rollout::PlanRequest& request) {
  DROVER_ASSIGN_OR_RETURN(rollout::World world, Observe(request.cluster));
  for (const RolloutId& id : driver_.Active()) {
    if (driver_.Find(id)->plan->request.cluster == request.cluster) world.other_rollout = id.str();
  }
  const rollout::ClusterSpec& spec = site_(request.cluster).spec();
  DROVER_ASSIGN_OR_RETURN(const rollout::PlanRequest first,
                          rollout::FirstHop(request, spec, world));
  return rollout::MakePlan(PlanId(NextRolloutId()), first, spec, world, {});
}

StatusOr<std::shared_ptr<const rollout::Plan>> SimCoordinator::CreatePlan(
    const rollout::PlanRequest& request, const std::string& by) {
  DROVER_ASSIGN_OR_RETURN(rollout::Plan plan, Draft(request));
  if (!CheckIdle(request.cluster).ok()) {
    site_(request.cluster).promises().Violated("a plan is saved while the cluster is busy");
  }
  plan.created_by = by;
  DROVER_RETURN_IF_ERROR(store_.SavePlan(plan));
  return std::make_shared<const rollout::Plan>(std::move(plan));
}

StatusOr<std::shared_ptr<const rollout::Plan>> SimCoordinator::GetPlan(const std::string& id) {
  return store_.LoadPlan(PlanId(id));
}

Status SimCoordinator::CheckIdle(const std::string& cluster) {
  if (site_(cluster).jobs > 0) return FailedPrecondition("a reindex is running");
  for (const RolloutId& id : driver_.Active()) {
    if (driver_.Find(id)->plan->request.cluster != cluster) continue;
    return FailedPrecondition("rollout " + id.str() + " is open");
  }
  return OkStatus();
}

// Does not wait until it is checked: whoever started it is told of what comes.
StatusOr<rollout::Rollout> SimCoordinator::Start(const std::string& plan_id, const std::string& by,
                                                 driver::Refusal* refusal) {
  StatusOr<rollout::Rollout> known = store_.LoadRollout(RolloutId(plan_id));
  if (known.ok() && known->phase != rollout::Phase::kPlanned) return known;
  DROVER_ASSIGN_OR_RETURN(const std::shared_ptr<const rollout::Plan> plan, GetPlan(plan_id));
  if (!known.ok()) DROVER_RETURN_IF_ERROR(driver::MayStart(*plan, clock_.Now(), refusal));
  Status begun = known.ok() ? OkStatus() : CheckIdle(plan->request.cluster);
  if (begun.ok()) begun = driver_.Start(plan, by, clock_.Now());
  if (begun.code() == StatusCode::kFailedPrecondition) {
    refusal->reason = driver::RefusalReason::kClusterBusy;
  }
  DROVER_RETURN_IF_ERROR(begun);
  return Get(plan_id);
}

StatusOr<rollout::Rollout> SimCoordinator::Ask(const std::string& id, const rollout::Asked& asked) {
  const rollout::Rollout* const rollout = driver_.Find(RolloutId(id));
  if (rollout == nullptr) {
    DROVER_ASSIGN_OR_RETURN(const rollout::Rollout ended, Get(id));
    DROVER_RETURN_IF_ERROR(rollout::CanAsk(ended, asked));
    return ended;
  }
  DROVER_RETURN_IF_ERROR(rollout::CanAsk(*rollout, asked));
  DROVER_RETURN_IF_ERROR(driver_.Handle(RolloutId(id), {clock_.Now(), asked}));
  return Get(id);
}

StatusOr<rollout::Rollout> SimCoordinator::Get(const std::string& id) {
  if (const rollout::Rollout* const active = driver_.Find(RolloutId(id))) return *active;
  return store_.LoadRollout(RolloutId(id));
}

StatusOr<std::vector<rollout::Rollout>> SimCoordinator::List(const std::string& cluster,
                                                             size_t limit) {
  return store_.ListRollouts(cluster, limit);
}

StatusOr<driver::SubscriptionId> SimCoordinator::Subscribe(const std::string&,
                                                           driver::RolloutObserver) {
  return Unimplemented("no campaign asks for it");
}

}  // namespace drover::simulation
