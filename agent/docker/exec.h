// Runs a command in a container.
#ifndef DROVER_AGENT_DOCKER_EXEC_H_
#define DROVER_AGENT_DOCKER_EXEC_H_

#include <memory>
#include <string>
#include <vector>

#include "agent/docker/engine_api.h"

namespace drover::agent {

// See Engine::RunInContainer.
StatusOr<int> Exec(EngineApi* api, const std::string& id, const std::vector<std::string>& command,
                   const CallLimits& limits);

// See Engine::OpenCommand.
StatusOr<std::unique_ptr<CommandStream>> ExecAttached(EngineApi* api, const std::string& id,
                                                      const std::vector<std::string>& command,
                                                      const CallLimits& limits);

}  // namespace drover::agent

#endif  // DROVER_AGENT_DOCKER_EXEC_H_
