// The Engine's registry configuration: mirrors and insecure registries.
#ifndef DROVER_AGENT_DOCKER_REGISTRY_CONFIG_H_
#define DROVER_AGENT_DOCKER_REGISTRY_CONFIG_H_

#include <string>
#include <vector>

#include "agent/docker/engine.h"

namespace drover::agent {

// Engine::FindRegistry, from the answer to GET /info.
StatusOr<std::vector<RegistryEndpoint>> ParseRegistryEndpoints(const std::string& info,
                                                               const std::string& registry);

}  // namespace drover::agent

#endif  // DROVER_AGENT_DOCKER_REGISTRY_CONFIG_H_
