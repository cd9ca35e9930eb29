// How Compose was run when it made a container, as the container's labels tell.
#ifndef DROVER_AGENT_COMPOSE_PROJECT_CONTAINER_PLACE_H_
#define DROVER_AGENT_COMPOSE_PROJECT_CONTAINER_PLACE_H_

#include "agent/compose/project/project_files.h"
#include "agent/docker/engine.h"

namespace drover::agent {

// With `error` where a file that the labels name is gone: nothing takes its place.
ProjectPlace PlaceOfContainer(const ContainerSummary& container);

// Whether both are run in one folder with the same files and env files, links resolved.
bool SameFiles(const ProjectPlace& a, const ProjectPlace& b);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_PROJECT_CONTAINER_PLACE_H_
