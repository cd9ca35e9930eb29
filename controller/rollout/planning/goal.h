// What a plan wants of one node or companion, and whether an observation shows that. Both follow
// from stored fields, so they apply to the plans of earlier releases too.
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_GOAL_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_GOAL_H_

#include <string>

#include "controller/rollout/planning/plan.h"

namespace drover::rollout {

struct Goal {
  std::string image = {};  // empty: the rollout changes no image
  // Of that image on the host. The plan may not know it before the pull; empty: any.
  std::string image_id = {};
  std::string version = {};  // empty for a companion, which is no node of the cluster
  std::string node_id = {};  // in its data before the rollout; empty: unknown
  bool empty_data = false;   // it starts without that data, and so gets another node ID
  bool needs_start = false;  // no observation tells it from before, so the rollout must start it
};

Goal GoalOf(const Plan& plan, const PlannedMember& planned);

struct GoalFacts {
  const NodeView* node = nullptr;            // null: it is not in the cluster
  const ContainerView* container = nullptr;  // null: not known, so the image is not compared
  bool started = false;                      // by this rollout
};

// What is missing, as the rest of a sentence that begins with the name; empty if the goal is met.
std::string Unmet(const Goal& goal, const GoalFacts& facts);

// Whether it ran the image of its goal when the plan was made.
bool HadGoalImage(const Goal& goal, const PlannedMember& planned);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_GOAL_H_
