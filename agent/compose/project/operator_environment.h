// The part of an operator's environment that a project's files may refer to: in which folder
// Compose was started, and whose home folder `~` was.
#ifndef DROVER_AGENT_COMPOSE_PROJECT_OPERATOR_ENVIRONMENT_H_
#define DROVER_AGENT_COMPOSE_PROJECT_OPERATOR_ENVIRONMENT_H_

#include <string>
#include <vector>

#include "agent/compose/project/accounts.h"
#include "agent/compose/project/project_files.h"
#include "agent/compose/project/variables.h"
#include "agent/docker/engine.h"

namespace drover::agent {

// `environment` with PWD, HOME and the shell variables of `place`, except reserved ones. The docker
// CLI still finds the agent's credentials and plugins.
Variables::Environment OperatorEnvironment(const ProjectPlace& place,
                                           const Variables::Environment& environment);

// A path with its `~` resolved by HOME.
std::string WithHome(const std::string& path, const Variables::Environment& environment);

// The variables in the service's mount at `destination` that no file sets.
std::vector<std::string> UnsetInMount(const ProjectFiles& files, const std::string& service,
                                      const std::string& destination);

// Sets `started_in` and `home` of `place` where the mounts of the service's container show that
// they were others than by default: ${HOME}/data in the file and /home/ops/data in the container.
// `accounts` are those whose home folder a mount may show where the files do not say which one.
void FindOperator(const std::string& service, const std::vector<ContainerMount>& mounts,
                  const std::vector<Account>& accounts, const Variables::Environment& environment,
                  ProjectPlace* place);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_PROJECT_OPERATOR_ENVIRONMENT_H_
