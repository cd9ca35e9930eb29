// A container's environment.
#ifndef DROVER_AGENT_COMPOSE_CONTAINERS_CONTAINER_VARIABLE_H_
#define DROVER_AGENT_COMPOSE_CONTAINERS_CONTAINER_VARIABLE_H_

#include <string>
#include "agent/docker/engine.h"

namespace drover::agent {

// Empty if it is not set.
inline std::string ContainerVariable(const ContainerDetail& container, const std::string& name) {
  for (const std::string& entry : container.environment) {
    if (entry.starts_with(name + "=")) return entry.substr(name.size() + 1);
  }
  return "";
}

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_CONTAINERS_CONTAINER_VARIABLE_H_
