// The two ways to ask for a node's container. Both end with ContainerSeen.
#ifndef DROVER_CONTROLLER_ROLLOUT_NODE_CONTAINER_REQUESTS_H_
#define DROVER_CONTROLLER_ROLLOUT_NODE_CONTAINER_REQUESTS_H_

#include <string>
#include "controller/rollout/engine.h"

namespace drover::rollout {

// As its agent last reported it.
inline void ReadLastReport(Engine& e, int i, const std::string& step) {
  const PlannedMember& node = e.planned(i);
  e.Do(i, step, ReadContainer{node.host, node.project, node.service});
}

// As its agent sees it now, with what its Compose files name.
inline void InspectNode(Engine& e, int i) {
  const PlannedMember& node = e.planned(i);
  e.Do(i, "look", ReadContainer{node.host, node.project, node.service, /*fresh=*/true});
}

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_NODE_CONTAINER_REQUESTS_H_
