// Which variables reach Compose. It reads one environment both to configure itself and to
// interpolate the project's files, and it runs with the agent's privileges.
#ifndef DROVER_AGENT_COMPOSE_PROJECT_COMPOSE_ENVIRONMENT_H_
#define DROVER_AGENT_COMPOSE_PROJECT_COMPOSE_ENVIRONMENT_H_

#include <string>
#include <vector>

#include "agent/compose/project/project_files.h"
#include "agent/compose/project/variables.h"

namespace drover::agent {

// The part of the agent's environment that a project's files can use: everything except reserved
// variables that are not on the allow list.
Variables::Environment InheritedEnvironment();

// The part of that which a command gets: the allow list, for Docker and its credential helpers, and
// the variables whose names occur as a word in `files`.
Variables::Environment CommandEnvironment(const std::vector<ProjectFile>& files);

// Whether the variable configures Docker, Compose or a program that they start. Its value is never
// taken from a container.
bool IsReservedVariable(const std::string& name);

// These load code into a program. Compose 2.26 exports env files to the programs that it starts,
// so a value in an env file is overridden as well.
inline constexpr const char* kLoaderVariables[] = {"LD_AUDIT", "LD_LIBRARY_PATH", "LD_PRELOAD"};

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_PROJECT_COMPOSE_ENVIRONMENT_H_
