// Carries out the hosts' plans.
#ifndef DROVER_CONTROLLER_CLI_HOST_ADD_INSTALL_H_
#define DROVER_CONTROLLER_CLI_HOST_ADD_INSTALL_H_

#include "controller/cli/host_add/examine.h"
#include "controller/cli/host_add/host.h"
#include "controller/cli/session.h"

namespace drover::cli::host_add {

// Afterwards each host is connected or has an error, unless Ctrl-C came.
void InstallHosts(Session& session, const Setup& setup, Hosts& hosts);

}  // namespace drover::cli::host_add

#endif  // DROVER_CONTROLLER_CLI_HOST_ADD_INSTALL_H_
