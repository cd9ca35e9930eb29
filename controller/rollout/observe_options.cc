#include "controller/rollout/observe_options.h"

#include <algorithm>

#include "controller/rollout/identity.h"
#include "controller/rollout/rollback/undo_plan.h"

namespace drover::rollout {

bool ObserveOptions::ComparesNode(const std::string& host, const std::string& project,
                                  const std::string& service) const {
  return preflight && std::ranges::count(finished, MemberSpec{host, project, service, ""}) == 0;
}

ObserveOptions OptionsFor(const ObserveWorld& observe, const Rollout& rollout) {
  const Plan& plan = *rollout.plan;
  ObserveOptions options{.hosts = observe.with_hosts,
                         .repository = observe.with_repository,
                         .gate = observe.OfClusterAlone() && !observe.with_inventory,
                         .settled = observe.with_repository,  // checks judge what is seen
                         .explanation = observe.with_explanation,
                         .images = observe.with_images,
                         .operations = observe.with_operations,
                         .request = plan.request,
                         .register_repository = observe.with_repository};
  // A repair's nodes run by now, so its outcome is observed like any other.
  if (rollout.phase == Phase::kFinishing) options.request.repair = false;
  // The checks at the start of a rollout need the same evidence as those of its plan.
  options.preflight = rollout.phase == Phase::kChecking;
  if (options.preflight && !plan.undo) options.inspection = options.images = true;
  // A gate asks for images only to compare the containers again (gate/recheck.h).
  if (rollout.phase == Phase::kRolling && observe.with_images) {
    options.preflight = true;
    for (size_t i = 0; i < plan.members.size(); ++i) {
      const PlannedMember& node = plan.members[i];
      if (rollout.members[i].step == MemberStep::kDone)
        options.finished.push_back({node.host, node.project, node.service, ""});
    }
  }
  if (rollout.phase != Phase::kRolling && !plan.undo && options.images) {
    options.version = ParseVersion(plan.from_version);
  }
  // Somebody else may have returned the nodes to the old version, and started only some of them.
  const auto serves_old = [](const MemberState& m) {
    return !m.NewImageRan() && !m.node.stopped();
  };
  const bool is_mixed = plan.StopsAll() && std::ranges::any_of(rollout.members, serves_old) &&
                        std::ranges::any_of(rollout.members, &MemberState::NewImageRan);
  // Or have tried any version on a node that has failed.
  const bool is_retried = rollout.phase == Phase::kRolling &&
                          std::ranges::any_of(rollout.members, [](const MemberState& m) {
                            return m.step == MemberStep::kPending && m.node.stopped();
                          });
  options.data_versions =
      plan.ChangesVersion() && !plan.undo && !plan.request.repair && (is_mixed || is_retried);
  options.identity = IdentityOf(rollout);
  options.inventory = observe.with_inventory;
  options.count = observe.with_inventory && !observe.with_routing;
  options.routing = observe.with_routing;
  if (plan.undo && observe.with_hosts) options.returning = plan.members;
  if (plan.undo) options.backup = CopiesOf(plan);
  // The plan of its revert needs the list of the retained data.
  if (rollout.writes.IsReverting()) options.request.tier = 2;
  if (observe.with_way_back) {
    options.way_back = {plan.undo ? plan.repository.name : plan.SnapshotRepository(),
                        rollout.SnapshotName(), plan.repository};
  }
  return options;
}

}  // namespace drover::rollout
