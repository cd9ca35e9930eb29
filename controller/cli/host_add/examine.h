// Logs in to the hosts and makes their plans. Nothing stays on a host.
#ifndef DROVER_CONTROLLER_CLI_HOST_ADD_EXAMINE_H_
#define DROVER_CONTROLLER_CLI_HOST_ADD_EXAMINE_H_

#include <string>

#include "common/base/status.h"
#include "controller/cli/host_add/host.h"
#include "controller/cli/session.h"

namespace drover::cli::host_add {

// What is the same for all hosts.
struct Setup {
  SshProgram ssh;
  std::string sudo_password;  // empty: ask if one is needed
  AgentFile agent;
  AddressSources addresses;
  FleetFacts fleet;
};

// Afterwards each host has a root shell and a plan, or an error, unless Ctrl-C came.
void ExamineHosts(Session& session, const Setup& setup, Hosts& hosts);

// Sets `controller_address` if the host is to join, and the controller runs.
Status FindController(const Setup& setup, Host& host, const Tell& tell);

}  // namespace drover::cli::host_add

#endif  // DROVER_CONTROLLER_CLI_HOST_ADD_EXAMINE_H_
