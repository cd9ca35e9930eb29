// What `drover host add` takes from the machine and the user that run it.
#ifndef DROVER_CONTROLLER_CLI_HOST_ADD_THIS_MACHINE_H_
#define DROVER_CONTROLLER_CLI_HOST_ADD_THIS_MACHINE_H_

#include <string>
#include <vector>

#include "common/base/status.h"
#include "controller/cli/environment.h"
#include "controller/cli/host_add/plan.h"
#include "controller/cli/host_add/ssh.h"

namespace drover::cli::host_add {

// `chosen` is the value of --agent. By default, the agent is the one that came with this program.
StatusOr<AgentFile> LoadAgent(const Environment& env, const std::string& chosen);

// Under sudo, ssh runs as the user who ran sudo and with that user's key agent, unless `as_root`.
StatusOr<SshProgram> FindSsh(const Environment& env, bool as_root);

// Under sudo, makes that user the owner of the file.
void GiveToSudoUser(const Environment& env, const std::string& path);

// Without loopback, link-local addresses and Docker's bridges.
std::vector<std::string> OwnAddresses();

}  // namespace drover::cli::host_add

#endif  // DROVER_CONTROLLER_CLI_HOST_ADD_THIS_MACHINE_H_
