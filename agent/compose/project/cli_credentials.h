// The docker CLI's logins on this host.
#ifndef DROVER_AGENT_COMPOSE_PROJECT_CLI_CREDENTIALS_H_
#define DROVER_AGENT_COMPOSE_PROJECT_CLI_CREDENTIALS_H_

#include <string>

namespace drover::agent {

// Whether the docker CLI holds, or may hold, credentials for `registry`. Their values are not read.
bool CliHasCredentials(const std::string& registry);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_PROJECT_CLI_CREDENTIALS_H_
