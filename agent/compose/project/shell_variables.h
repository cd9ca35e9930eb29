// Variables of the files that only the shell of whoever started a service had, as far as its
// container still shows their values.
#ifndef DROVER_AGENT_COMPOSE_PROJECT_SHELL_VARIABLES_H_
#define DROVER_AGENT_COMPOSE_PROJECT_SHELL_VARIABLES_H_

#include <functional>
#include <map>
#include <set>
#include <string>

#include "agent/compose/project/project_files.h"
#include "agent/docker/engine.h"

namespace drover::agent {

// By name, those that are set nowhere else, and either
// - stand alone behind an environment entry (`PASSWORD=${ADMIN_PASSWORD}`, a name without a value);
//   the values may be secrets; or
// - are required, and begin the source of a bind mount, secret or config (`${CERTS:?}/ca.pem`).
// OperatorEnvironment drops the reserved ones. `inspect` is called only if the service has such an
// entry. `exported` gets those that the shell must have set, because their value is not a default.
std::map<std::string, std::string> ShellVariables(const ProjectFiles& files,
                                                  const std::string& service,
                                                  const std::function<ContainerDetail()>& inspect,
                                                  std::set<std::string>* exported);

// The reserved variables (compose_environment.h) that the service was started with, and that
// Compose will not get from Drover. A variable that has its default is not among them.
std::set<std::string> WithheldVariables(const ProjectFiles& files, const std::string& service,
                                        const ContainerDetail& container);

// The variables that `up` of the service needs from a shell: its own that have no default, and
// those that any service requires. `shell` is that of the ProjectPlace.
std::set<std::string> VariablesOnlyInShell(const ProjectFiles& files, const std::string& service,
                                           const std::map<std::string, std::string>& shell);

// The variable that no file sets and that is all that the tag of the service's image lacks, with
// its value in `image()`. Empty if it has a default, or is used for anything but images: an edit
// replaces it by the tag, and nothing could read it from the container afterwards.
std::map<std::string, std::string> TagVariable(const ProjectFiles& files,
                                               const std::string& service,
                                               const std::function<std::string()>& image);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_PROJECT_SHELL_VARIABLES_H_
