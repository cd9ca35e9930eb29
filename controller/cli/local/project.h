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

struct InspectedNode {
  ServiceRef service;
  std::string cluster;  // the same for the nodes of one cluster, by their settings
  std::string down;     // "is stopped"; empty if it runs
  bool failed = false;  // nobody stopped it
};

// What `drover-agent inspect` says about a path.
struct Inspection {
  std::map<std::string, std::string> directories;  // by project
  Grants grants;
  std::vector<std::string> starting;  // containers of nodes that do not listen yet
  std::string problem;                // why no OpenSearch node runs there; empty if one does
  std::vector<InspectedNode> nodes;

  std::set<std::string> Projects() const;
  bool AllAreDown() const;
  // One line that names the repair command; empty if no node is down.
  std::string DescribeDown(const std::string& path) const;
};

// Needs neither a controller nor a state directory.
StatusOr<Inspection> Inspect(const Environment& env, const ProcessVariables& variables,
                             const std::string& path);

// Reads the file of --cluster-file, and checks that it describes one of the projects.
StatusOr<ClusterFile> ReadOwnClusterFile(const std::string& path, const Inspection& inspection);

// The projects' cluster, registered and with a password if it needs one. In this order: a cluster
// that is registered already if `prefers_known`, one with an open rollout, --cluster-file, a file
// that the user applied earlier, discovery. Without `needs_login`, the first is not contacted.
StatusOr<ClusterFile> RegisterProject(Session& session, const Inspection& inspection,
                                      bool prefers_known, bool needs_login = true);

// Asks the running nodes, also while a rollout is open. `choice` is as --cluster. With
// `keeps_nodes`, a registered file stays if the new one has other nodes, or lacks its repository.
StatusOr<ClusterFile> RegisterDiscovered(Session& session, const std::set<std::string>& projects,
                                         const std::string& choice,
                                         const std::vector<ServiceRef>& more_members = {},
                                         bool keeps_nodes = false);

// Brings the scheme, the login and the repository of a generated file up to date, if its nodes
// answer. Gets a password if the cluster needs one.
StatusOr<ClusterFile> DiscoverAgain(Session& session, const ClusterFile& known);

// The registered cluster that shares a node with `file`; null if there is none.
const ClusterFile* SameCluster(const std::vector<ClusterFile>& registered, const ClusterFile& file);

// The name that the cluster has in `registered`, or else one that is not taken.
std::string LocalName(const std::vector<ClusterFile>& registered, const ClusterFile& file);

}  // namespace drover::cli::local

#endif  // DROVER_CONTROLLER_CLI_LOCAL_PROJECT_H_
