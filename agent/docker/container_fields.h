// A container's whole configuration as a flat map, including fields that Drover has no name for.
#ifndef DROVER_AGENT_DOCKER_CONTAINER_FIELDS_H_
#define DROVER_AGENT_DOCKER_CONTAINER_FIELDS_H_

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>
#include "agent/docker/engine.h"

namespace drover::agent {

// From the answer to `docker inspect`. Null, zero, false and empty values count as not set. Both
// functions throw nlohmann's exceptions on JSON of another shape.
ContainerFields FieldsOf(const nlohmann::json& container);
void AddEndpointFields(const std::string& network, const nlohmann::json& endpoint,
                       ContainerFields* fields);

// Whether the configuration asks for exactly that host port, on that address or on all.
bool HasFixedPort(const ContainerFields& fields, const ContainerPort& port);

// The TCP ports for which it asks for a fixed host port.
std::vector<ContainerPort> FixedPorts(const ContainerFields& fields);

}  // namespace drover::agent

#endif  // DROVER_AGENT_DOCKER_CONTAINER_FIELDS_H_
