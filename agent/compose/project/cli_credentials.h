// The docker CLI's logins on this host.
#ifndef DROVER_AGENT_COMPOSE_PROJECT_CLI_CREDENTIALS_H_
#define DROVER_AGENT_COMPOSE_PROJECT_CLI_CREDENTIALS_H_

#include <string>

#include "agent/process/command_runner.h"
#include "agent/registry/registry_tags.h"

namespace drover::agent {

// Whether the docker CLI holds, or may hold, credentials for `registry`. Their values are not read.
bool CliHasCredentials(const std::string& registry);

// What `docker login` stored for `registry`, in the CLI's file or in a credential helper.
StatusOr<RegistryLogin> ReadCliLogin(const std::string& registry, CommandRunner& runner,
                                     SteadyTime deadline);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_PROJECT_CLI_CREDENTIALS_H_
