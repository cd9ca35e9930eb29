#include "controller/api/rollouts/current_steps.h"

#include <functional>
#include <utility>

#include "controller/driver/find_rollout.h"
#include "controller/driver/targets.h"

namespace drover::api {
namespace {

// Does not call `use` if a read fails.
void WithSituation(const jobs::Parts& parts, const std::string& cluster,
                   const std::string& seen_version,
                   const std::function<void(const rollout::Situation&)>& use) {
  const auto spec = parts.coordinator->AppliedFile(cluster);
  if (!spec || spec->service) return;
  const auto history = driver::LoadHistory(*parts.rollouts, cluster);
  if (!history.ok()) return;
  use(rollout::ReportedSituation(*history, *spec,
                                 driver::ReportedWorld(*parts.agents, *spec, "").hosts,
                                 parts.clock->Now(), rollout::ParseVersion(seen_version)));
}

}  // namespace

// A repair that has succeeded may have left an upgrade unfinished.
bool HasChangingSteps(const rollout::Rollout& rollout) {
  const rollout::Plan& plan = *rollout.plan;
  return !plan.OfService() &&
         (HasStoppedShort(rollout) || (plan.request.repair && HasEnded(rollout.phase) &&
                                       (!plan.others.empty() || !rollout.stack.problems.empty())));
}

void UpdateNextSteps(const jobs::Parts& parts, const rollout::Rollout& rollout,
                     control::v1::Rollout* out) {
  if (!HasChangingSteps(rollout)) return;
  WithSituation(parts, rollout.plan->spec.name, "", [&](const rollout::Situation& now) {
    const rollout::Rollout* stored = now.history->Find(rollout.id.str());
    if (stored == nullptr ||
        (stored != now.open && stored != now.upgrade && stored != &now.history->rollouts().front()))
      return;
    ActionList steps = HasStoppedShort(rollout) ? NextSteps(rollout, now) : NextSteps(now);
    if (HasStoppedShort(rollout) || !steps.empty()) *out->mutable_next_steps() = std::move(steps);
  });
}

ActionList StepsOfCluster(const jobs::Parts& parts, const std::string& cluster,
                          const std::string& seen_version) {
  ActionList steps;
  WithSituation(parts, cluster, seen_version,
                [&steps](const rollout::Situation& now) { steps = NextSteps(now); });
  return steps;
}

}  // namespace drover::api
