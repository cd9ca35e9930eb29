// The definition of the container that ran on a volume, saved in the volume's backup as
// container.json. It holds the container's environment, so only the agent can read it.
#ifndef DROVER_AGENT_COMPOSE_OPERATIONS_SAVED_CONTAINER_H_
#define DROVER_AGENT_COMPOSE_OPERATIONS_SAVED_CONTAINER_H_

#include <optional>
#include <string>
#include <vector>

#include "agent/compose/containers/definition.h"

namespace drover::agent {

struct SavedContainer {
  ContainerDetail container;               // only its ID, name, image, start time and fields
  std::string request;                     // see Engine::ReadDefinition
  std::vector<std::string> image_sources;  // references by which its image may be pulled
  std::string platform;
  std::optional<std::vector<InlineFile>> files;  // older agents saved none
};

// Keeps one that was saved in `backup_directory` before.
Status SaveContainer(Engine* engine, ContainerDetail container, const ResolvedService& service,
                     const ProjectFiles& files, const std::string& backup_directory);
StatusOr<SavedContainer> LoadContainer(const std::string& backup_directory);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_OPERATIONS_SAVED_CONTAINER_H_
