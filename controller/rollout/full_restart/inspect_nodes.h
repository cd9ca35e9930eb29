// A full-cluster restart never mixes versions. The owner or another controller may have started the
// new one, so all nodes are inspected before a pause or an abort starts the old one on any of them.
#ifndef DROVER_CONTROLLER_ROLLOUT_FULL_RESTART_INSPECT_NODES_H_
#define DROVER_CONTROLLER_ROLLOUT_FULL_RESTART_INSPECT_NODES_H_

#include "controller/rollout/engine.h"
#include "controller/rollout/flow.h"

namespace drover::rollout {

// Requests the missing inspections, and waits while one is pending. Each node gets one try, so that
// a lost host or a slow stop does not keep the other nodes down.
Flow InspectAllNodes(Engine& e);

// False if the node is to be started: then the inspection is a step of that start.
bool OnOtherNodeInspected(Engine& e, int i, const ContainerSeen& seen);

// Before node `i` starts. A node whose agent is disconnected may still show in the cluster.
void AskClusterAboutLostHosts(Engine& e, int i);
void OnVersionsRead(Engine& e, const NodesSeen& seen);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_FULL_RESTART_INSPECT_NODES_H_
