// Variables of the files that only the shell of whoever started a service had, as far as its
// container still shows their values.
#ifndef DROVER_AGENT_COMPOSE_PROJECT_SHELL_VARIABLES_H_
#define DROVER_AGENT_COMPOSE_PROJECT_SHELL_VARIABLES_H_

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "agent/compose/project/project_files.h"

namespace drover::agent {

// By name, those that are set nowhere else and stand alone behind an environment entry
// (`PASSWORD=${ADMIN_PASSWORD}`, `PASSWORD: $ADMIN_PASSWORD`, a name without a value). The values
// may be secrets. `environment` gives the container's ("NAME=value") and is asked only where there
// is such an entry.
std::map<std::string, std::string> ShellVariables(
    const ProjectFiles& files, const std::string& service,
    const std::function<std::vector<std::string>()>& environment);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_PROJECT_SHELL_VARIABLES_H_
