// Whether a paused rollout could go on without a node.
#ifndef DROVER_CONTROLLER_ROLLOUT_ROLLING_SKIPPING_H_
#define DROVER_CONTROLLER_ROLLOUT_ROLLING_SKIPPING_H_

#include <string>
#include <vector>

#include "controller/rollout/engine.h"

namespace drover::rollout {

// `node` is a member or a companion.
bool CanGoOnWithout(const Rollout& rollout, const PlannedMember& node);

// Fills Prospects::skip_obstacles, and adds advice on nodes that may be gone for good to `outcome`.
void NoteSkipObstacles(Engine& e, const World& world, std::vector<std::string>* outcome);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_ROLLING_SKIPPING_H_
