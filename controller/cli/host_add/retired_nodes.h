// Which services of a cluster file are gone for good.
#ifndef DROVER_CONTROLLER_CLI_HOST_ADD_RETIRED_NODES_H_
#define DROVER_CONTROLLER_CLI_HOST_ADD_RETIRED_NODES_H_

#include <vector>
#include "controller/cli/local/cluster_file.h"
#include "controller/cli/session.h"

namespace drover::cli::host_add {

// Those whose host is not enrolled, and nodes whose host reports no container. Empty, with a
// message, unless the cluster has all its data on other nodes.
StatusOr<std::vector<local::ServiceRef>> FindRetiredServices(Session& session,
                                                             const local::ClusterFile& file);

}  // namespace drover::cli::host_add

#endif  // DROVER_CONTROLLER_CLI_HOST_ADD_RETIRED_NODES_H_
