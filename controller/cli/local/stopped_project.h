// Registers a cluster that cannot be discovered, because its nodes are down.
#ifndef DROVER_CONTROLLER_CLI_LOCAL_STOPPED_PROJECT_H_
#define DROVER_CONTROLLER_CLI_LOCAL_STOPPED_PROJECT_H_

#include <optional>
#include <string>

#include "controller/cli/local/calls.h"
#include "controller/cli/local/project.h"

namespace drover::cli::local {

// Asks for no password unless most nodes run. Endpoints that are unknown get a default.
StatusOr<ClusterFile> RegisterForRepair(Session& session, const Inspection& inspection);

// The cluster's open repair; nothing in a fleet.
std::optional<OpenWork> OpenRepair(Session& session);

// Waits until the repair has started its nodes, and replaces the default by what they answer. Fails
// if they refuse the login. Does nothing in a fleet.
Status DiscoverOnceStarted(Session& session, const std::string& rollout);

}  // namespace drover::cli::local

#endif  // DROVER_CONTROLLER_CLI_LOCAL_STOPPED_PROJECT_H_
