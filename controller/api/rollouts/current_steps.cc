#include "controller/api/rollouts/current_steps.h"

#include "controller/driver/find_rollout.h"
#include "controller/driver/targets.h"

namespace drover::api {
namespace {

bool HasStoppedShort(const rollout::Rollout& rollout) {
  using enum rollout::Phase;
  return rollout.phase == kPaused || rollout.phase == kFailed || rollout.phase == kAborted;
}

}  // namespace

// A repair that has succeeded may have left the failed node of an upgrade.
bool HasChangingSteps(const rollout::Rollout& rollout) {
  const rollout::Plan& plan = *rollout.plan;
  return !plan.OfService() &&
         (HasStoppedShort(rollout) ||
          (plan.request.repair && HasEnded(rollout.phase) && !plan.others.empty()));
}

void UpdateNextSteps(const jobs::Parts& parts, const rollout::Rollout& rollout,
                     control::v1::Rollout* out, ActionList* instead_of_repair) {
  if (!HasChangingSteps(rollout)) return;
  const auto spec = parts.coordinator->AppliedFile(rollout.plan->spec.name);
  if (!spec) return;
  const auto history = driver::LoadHistory(*parts.rollouts, spec->name);
  if (!history.ok() || history->rollouts().empty()) return;
  const rollout::Situation now = rollout::ReportedSituation(
      *history, *spec, driver::ReportedWorld(*parts.agents, *spec, "").hosts, parts.clock->Now());
  const bool is_current = !HasEnded(rollout.phase) ||
                          history->rollouts().front().id == rollout.id ||
                          (now.upgrade != nullptr && now.upgrade->id == rollout.id);
  if (is_current && HasStoppedShort(rollout)) *out->mutable_next_steps() = NextSteps(rollout, now);
  if (instead_of_repair != nullptr) *instead_of_repair = StepsInsteadOfRepair(now);
}

}  // namespace drover::api
