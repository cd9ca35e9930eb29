// The addresses at which this host reaches a port of a container, and nothing else.
#ifndef DROVER_AGENT_COMPOSE_TUNNEL_CONTAINER_ADDRESSES_H_
#define DROVER_AGENT_COMPOSE_TUNNEL_CONTAINER_ADDRESSES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "agent/docker/engine.h"
#include "common/base/status.h"

namespace drover::agent {

struct SocketAddress {
  std::string ip;
  uint16_t port = 0;
  bool published = false;
};

// The container's addresses in networks that this host is attached to, then those at which `port`
// is published. Any other address, such as one in an overlay, could lead to another machine.
std::vector<SocketAddress> RoutableAddresses(const ContainerDetail& container, uint16_t port);

// For a container on the host's network, where any program could have the port: the addresses at
// which one of `processes` listens on it. FAILED_PRECONDITION if the agent cannot see their
// sockets.
StatusOr<std::vector<SocketAddress>> ListeningAddresses(
    const std::vector<ContainerProcess>& processes, uint16_t port);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_TUNNEL_CONTAINER_ADDRESSES_H_
