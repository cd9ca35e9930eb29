// The TCP ports on which a container listens, from the host's process table.
#ifndef DROVER_AGENT_DOCKER_LISTENING_PORTS_H_
#define DROVER_AGENT_DOCKER_LISTENING_PORTS_H_

#include <cstdint>
#include <set>
#include <string>

#include "agent/docker/engine.h"

namespace drover::agent {

// Without those that are bound to a loopback address, such as the Engine's DNS server. Fails if
// the container's processes are not visible in `proc`.
StatusOr<std::set<uint32_t>> ListeningPorts(const std::string& proc,
                                            const ContainerDetail& container);

}  // namespace drover::agent

#endif  // DROVER_AGENT_DOCKER_LISTENING_PORTS_H_
