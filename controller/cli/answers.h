// Answers that grow with the fleet: they come in parts, and are put together here.
#ifndef DROVER_CONTROLLER_CLI_ANSWERS_H_
#define DROVER_CONTROLLER_CLI_ANSWERS_H_

#include <grpcpp/grpcpp.h>

#include "common/base/time.h"
#include "controller/cli/connection.h"

namespace drover::cli {

// All hosts, by name. `brief`: with what a table of hosts shows, and no more.
grpc::Status AllHosts(Connection& connection, Millis timeout, bool brief,
                      v1::ListHostsResponse& all);

// Every cluster that was found on the hosts.
grpc::Status AllClusters(Connection& connection, Millis timeout, v1::DiscoverClustersResponse& all,
                         const std::string& name = "", const v1::DiscoveryLogin* login = nullptr);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_ANSWERS_H_
