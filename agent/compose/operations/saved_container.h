// The definition of the container that ran on a volume, saved in the volume's backup as
// container.json. It holds the container's environment, so only the agent can read it.
#ifndef DROVER_AGENT_COMPOSE_OPERATIONS_SAVED_CONTAINER_H_
#define DROVER_AGENT_COMPOSE_OPERATIONS_SAVED_CONTAINER_H_

#include <string>

#include "agent/docker/engine.h"

namespace drover::agent {

struct SavedContainer {
  std::string id, name, image, image_id;
  std::string request;  // see Engine::ReadDefinition
};

// Keeps one that was saved in `backup_directory` before.
Status SaveContainer(Engine* engine, const ContainerDetail& container,
                     const std::string& backup_directory);
StatusOr<SavedContainer> LoadContainer(const std::string& backup_directory);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_OPERATIONS_SAVED_CONTAINER_H_
