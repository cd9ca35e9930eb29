// The goals of a rollout's nodes and companions (planning/goal.h), against what it has observed.
#ifndef DROVER_CONTROLLER_ROLLOUT_NODE_GOALS_H_
#define DROVER_CONTROLLER_ROLLOUT_NODE_GOALS_H_

#include <string>
#include <vector>

#include "controller/rollout/engine.h"
#include "controller/rollout/flow.h"
#include "controller/rollout/planning/goal.h"

namespace drover::rollout {

// With the image that the rollout has pulled for it.
Goal GoalOf(const Engine& e, int i);

// Whether node `i` meets its goal, so that it needs no stop. Unless the rollout has started it,
// that takes a report of its container.
bool IsDone(const Engine& e, int i, const World& world);

// What the final inspection shows. The rollout may succeed only if all of it is empty.
struct UnmetGoals {
  std::string nodes;
  std::string companions;        // without those that were skipped
  std::vector<int> other_image;  // the nodes that lack nothing but their image
  std::string unknown;           // why a container that matters was not inspected
};
UnmetGoals FindUnmetGoals(const Engine& e, const World& world);

// finishing.cc
// Waits while the result is unknown, and pauses after a limit.
Flow AwaitInspection(Engine& e, const UnmetGoals& unmet);
// True if it has ended the rollout as FAILED.
bool FailsForUnmetGoals(Engine& e, const UnmetGoals& unmet);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_NODE_GOALS_H_
