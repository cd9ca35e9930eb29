// Whether a node may return. Each obstacle is a sentence, or empty if there is none.
#ifndef DROVER_CONTROLLER_ROLLOUT_RETURNING_RETURN_RULES_H_
#define DROVER_CONTROLLER_ROLLOUT_RETURNING_RETURN_RULES_H_

#include <string>

#include "controller/rollout/engine.h"

namespace drover::rollout {

// Whether the pause alone would not bring the node's previous container back.
bool NeedsReturn(const Engine& e, int i);
// By what the rollout has seen so far.
std::string ReturnObstacle(const Engine& e, int i);
// In a rolling upgrade or restart: the node has joined, or its old version could not.
std::string ClusterObstacle(const Engine& e, int i, const World& world);
// Guarantee 3 for the stop of a failed node. This one may pass by itself.
std::string StopObstacle(const Engine& e, int i, const World& world);
// What the agent has to rule out before a restore. `has_manager`: the other nodes have an elected
// cluster manager.
NodeUse ForbiddenUse(const Engine& e, bool has_manager);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_RETURNING_RETURN_RULES_H_
