// All that Compose gives a container. Trials, returns and the proof of a return are built from it.
#ifndef DROVER_AGENT_COMPOSE_CONTAINERS_DEFINITION_H_
#define DROVER_AGENT_COMPOSE_CONTAINERS_DEFINITION_H_

#include <vector>

#include "agent/compose/project/compose_config.h"
#include "agent/compose/project/project_files.h"

namespace drover::agent {

// The files that Compose would copy into the service's next container.
std::vector<InlineFile> InlineFilesOf(const ResolvedService& service, const ProjectFiles& files);

// Of an existing container, with the contents that Compose has copied into it. `service` says where
// to look for those.
StatusOr<ContainerPreview> ExistingDefinition(Engine* engine, const ContainerDetail& container,
                                              const ResolvedService& service,
                                              const ProjectFiles& files);

// Creates the container once more and removes the new one, which never starts.
Status ProveRecreation(Engine* engine, const ContainerDetail& container);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_CONTAINERS_DEFINITION_H_
