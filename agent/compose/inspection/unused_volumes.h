// Looks for the data of a node in volumes that no container mounts.
#ifndef DROVER_AGENT_COMPOSE_INSPECTION_UNUSED_VOLUMES_H_
#define DROVER_AGENT_COMPOSE_INSPECTION_UNUSED_VOLUMES_H_

#include <string>

#include "agent/docker/engine.h"
#include "drover/agent/v1/host.pb.h"

namespace drover::agent {

// The host directory of a volume.
StatusOr<std::string> DirectoryOfVolume(Engine* engine, const std::string& name);

void AddUnusedVolumes(Engine* engine, v1::NodeFacts* facts);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_INSPECTION_UNUSED_VOLUMES_H_
