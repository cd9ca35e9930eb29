// Edits of mounted configuration files, which take effect at the next start.
#ifndef DROVER_AGENT_COMPOSE_CONTAINERS_EDITED_CONFIG_H_
#define DROVER_AGENT_COMPOSE_CONTAINERS_EDITED_CONFIG_H_

#include <string>
#include <vector>

#include "agent/docker/engine.h"
#include "common/base/time.h"

namespace drover::agent {

// The host paths of a few files that were written after `since`.
std::vector<std::string> EditedConfigFiles(const std::vector<ContainerMount>& mounts, Time since);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_CONTAINERS_EDITED_CONFIG_H_
