// From a path on the command line to a registered cluster.
#ifndef DROVER_CONTROLLER_CLI_LOCAL_PROJECT_H_
#define DROVER_CONTROLLER_CLI_LOCAL_PROJECT_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "controller/cli/local/cluster_file.h"
#include "controller/cli/local/policy.h"
#include "controller/cli/local/process.h"
#include "controller/cli/session.h"

namespace drover::cli::local {

// What `drover-agent inspect` says about a path.
struct Inspection {
  std::map<std::string, std::string> directories;  // by project
  Grants grants;
  std::vector<std::string> starting;  // containers of nodes that do not listen yet
  std::string problem;                // why no OpenSearch node runs there; empty if one does

  std::set<std::string> Projects() const;
};

// Needs neither a controller nor a state directory.
StatusOr<Inspection> Inspect(const Environment& env, const ProcessVariables& variables,
                             const std::string& path);

// Reads the file of --cluster-file, and checks that it describes one of the projects.
StatusOr<ClusterFile> ReadOwnClusterFile(const std::string& path, const Inspection& inspection);

// The projects' cluster, registered and with a password if it needs one. In this order: a cluster
// that is registered already if `prefers_known`, one with an open rollout, --cluster-file, a file
// that the user applied earlier, discovery.
StatusOr<ClusterFile> RegisterProject(Session& session, const Inspection& inspection,
                                      bool prefers_known);

}  // namespace drover::cli::local

#endif  // DROVER_CONTROLLER_CLI_LOCAL_PROJECT_H_
