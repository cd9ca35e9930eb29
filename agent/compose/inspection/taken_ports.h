// Which host ports of a service that does not run are in use.
#ifndef DROVER_AGENT_COMPOSE_INSPECTION_TAKEN_PORTS_H_
#define DROVER_AGENT_COMPOSE_INSPECTION_TAKEN_PORTS_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>
#include "agent/docker/engine.h"

namespace drover::agent {

// Port → the name of the container that publishes it, or empty if another program listens there.
std::map<uint32_t, std::string> FindTakenPorts(Engine* engine,
                                               const std::vector<ContainerPort>& wanted);

// Why the Engine could not start the container. Its own error does not say what has a port.
std::string DescribeStartError(Engine* engine, const ContainerDetail& container);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_INSPECTION_TAKEN_PORTS_H_
