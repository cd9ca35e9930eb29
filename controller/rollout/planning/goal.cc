#include "controller/rollout/planning/goal.h"

#include <algorithm>

namespace drover::rollout {
namespace {

// Either ID may be unknown.
bool IsOtherBuild(const Goal& goal, const std::string& image_id) {
  return !goal.image_id.empty() && !image_id.empty() && goal.image_id != image_id;
}

std::string UnmetImage(const Goal& goal, const ContainerView& container, bool started) {
  if (goal.image.empty()) return "";
  // The container that the rollout has made may name its image in another form.
  if (started && !goal.image_id.empty() && goal.image_id == container.image_id) return "";
  if (container.image != goal.image) return "runs " + container.image + " instead of " + goal.image;
  return IsOtherBuild(goal, container.image_id) ? "runs another build of " + goal.image : "";
}

}  // namespace

Goal GoalOf(const Plan& plan, const PlannedMember& planned) {
  Goal goal;
  if (plan.ChangesImages()) goal.image = planned.to_image;
  // A rollback's copy of this field may still be that of the upgrade.
  if (!plan.undo) goal.image_id = planned.to_image_id;
  if (std::ranges::count(plan.companions, planned.name, &PlannedMember::name) > 0) return goal;
  goal.version = plan.TargetOf(planned);
  goal.node_id = planned.node_id;
  goal.empty_data = planned.volume == VolumeChange::kSetAside;
  goal.needs_start = !plan.ChangesVersion() || plan.undo;
  return goal;
}

std::string Unmet(const Goal& goal, const GoalFacts& facts) {
  if (!goal.version.empty()) {
    if (facts.node == nullptr) return "is not in the cluster";
    if (facts.node->version != goal.version) return "is at " + facts.node->version;
    if (goal.needs_start && !facts.started) return "was not restarted";
    if (!goal.node_id.empty() && (facts.node->id == goal.node_id) == goal.empty_data)
      return goal.empty_data ? "still has its previous data" : "runs on other data";
  }
  return facts.container == nullptr ? "" : UnmetImage(goal, *facts.container, facts.started);
}

bool HadGoalImage(const Goal& goal, const PlannedMember& planned) {
  return planned.from_image == planned.to_image && !IsOtherBuild(goal, planned.image_id);
}

}  // namespace drover::rollout
