// A service's lifecycle hooks, and the images that its start needs besides its own.
#ifndef DROVER_AGENT_COMPOSE_PROJECT_SERVICE_HOOKS_H_
#define DROVER_AGENT_COMPOSE_PROJECT_SERVICE_HOOKS_H_

#include <string>
#include <vector>

#include "agent/compose/project/project_files.h"

namespace drover::agent {

// `attribute` is pre_start, post_start or pre_stop.
bool HasHooks(const ProjectFiles& files, const std::string& service, const std::string& attribute);

// The images of its pre_start hooks and its image mounts.
std::vector<std::string> ExtraImages(const ProjectFiles& files, const std::string& service);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_PROJECT_SERVICE_HOOKS_H_
