// The requests by which the Engine client creates a container and fills in its files.
#ifndef DROVER_AGENT_DOCKER_CREATE_CONTAINER_H_
#define DROVER_AGENT_DOCKER_CREATE_CONTAINER_H_

#include <string>

#include "agent/docker/engine_api.h"

namespace drover::agent {

// Both return the container's ID. CreateConnected is Engine::CreateFromRequest.
StatusOr<std::string> PostContainer(EngineApi* api, const std::string& name,
                                    const std::string& request);
StatusOr<std::string> CreateConnected(EngineApi* api, const std::string& name,
                                      const std::string& request);

Status CopyBetweenContainers(EngineApi* api, const std::string& from_id, const std::string& path,
                             const std::string& to_id);

}  // namespace drover::agent

#endif  // DROVER_AGENT_DOCKER_CREATE_CONTAINER_H_
