// Discovers and registers the clusters of the hosts that were added.
#ifndef DROVER_CONTROLLER_CLI_HOST_ADD_CLUSTERS_H_
#define DROVER_CONTROLLER_CLI_HOST_ADD_CLUSTERS_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "controller/cli/commands/clusters/cluster_access.h"
#include "controller/cli/host_add/cluster_plan.h"
#include "controller/cli/session.h"

namespace drover::cli::host_add {

struct ClusterResult {
  std::string name;
  Status status;
  ClusterChange change = ClusterChange::kNone;
  size_t nodes = 0;
  std::string path;           // of its file, if one was written
  std::string password_file;  // if one was stored
  bool stored_certificate = false;
  std::map<std::string, std::string>
      missing;  // the addresses of nodes that were not found, by name
  std::vector<std::string> notes;
};

struct RegisterOptions {
  std::string cluster;  // the only one to update; empty: all on the hosts
  AdminCertificateArgs admin;
  bool yes = false;
};

// Writes NAME.yaml into the working directory for each cluster that it registers or updates.
StatusOr<std::vector<ClusterResult>> RegisterClusters(Session& session,
                                                      const std::set<std::string>& hosts,
                                                      const RegisterOptions& options);

}  // namespace drover::cli::host_add

#endif  // DROVER_CONTROLLER_CLI_HOST_ADD_CLUSTERS_H_
