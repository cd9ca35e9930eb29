// The Engine's registry configuration: mirrors, proxies and insecure registries.
#ifndef DROVER_AGENT_DOCKER_REGISTRY_CONFIG_H_
#define DROVER_AGENT_DOCKER_REGISTRY_CONFIG_H_

#include <string>
#include <vector>

#include "agent/docker/engine.h"

namespace drover::agent {

// Whether "HOST[:PORT]" is an IPv4 address in that network.
bool LiesInNetwork(const std::string& registry, const std::string& cidr);

// Engine::FindRegistry, from the answer to GET /info. It reads hosts.toml below `certificates`, or
// below the Engine's own certs.d.
StatusOr<std::vector<RegistryEndpoint>> ParseRegistryEndpoints(
    const std::string& info, const std::string& registry, const std::string& certificates = "");

}  // namespace drover::agent

#endif  // DROVER_AGENT_DOCKER_REGISTRY_CONFIG_H_
