// Whether Git tracks a file. Running Git as root would run what the checkout configures.
#ifndef DROVER_AGENT_COMPOSE_PROJECT_GIT_INDEX_H_
#define DROVER_AGENT_COMPOSE_PROJECT_GIT_INDEX_H_

#include <filesystem>

namespace drover::agent {

// False also if that is unknown, as with the compressed paths of index version 4.
bool IsTrackedByGit(const std::filesystem::path& file);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_PROJECT_GIT_INDEX_H_
