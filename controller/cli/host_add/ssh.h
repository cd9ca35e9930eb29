// The arguments of ssh, and the meaning of its errors. Pure.
#ifndef DROVER_CONTROLLER_CLI_HOST_ADD_SSH_H_
#define DROVER_CONTROLLER_CLI_HOST_ADD_SSH_H_

#include <string>

#include "common/base/status.h"
#include "controller/cli/local/process.h"

namespace drover::cli::host_add {

// Accepts [USER@]HOST and ssh://[USER@]HOST[:PORT]. Nothing else is safe: ssh pastes both names
// into the shell command of a ProxyCommand.
Status CheckDestination(const std::string& destination);

// The host name in a destination; empty if that does not identify a machine, as an IP address,
// localhost or a name with a port.
std::string NameInDestination(const std::string& destination);

struct SshProgram {
  local::Arguments command;  // ends with the path of ssh
  local::ProcessVariables variables;
  std::string sudo_user;  // not empty if ssh runs as the user who ran sudo
};

// The remote command prints @drover:login, and runs a script from its standard input.
local::Arguments SshArguments(const SshProgram& ssh, const std::string& destination,
                              bool may_prompt);

// The last line that is not blank.
std::string LastLineOf(const std::string& output);

// One line for an ssh that has exited before the login. UNAUTHENTICATED if it might succeed on a
// terminal. Its exit status is 255 for every cause, so this has to read OpenSSH's messages.
Status ExplainSshFailure(const SshProgram& ssh, const std::string& destination,
                         const std::string& output);

}  // namespace drover::cli::host_add

#endif  // DROVER_CONTROLLER_CLI_HOST_ADD_SSH_H_
