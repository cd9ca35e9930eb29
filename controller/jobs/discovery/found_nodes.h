// Which containers of the fleet run an OpenSearch node, and what is left out. Pure.
#ifndef DROVER_CONTROLLER_JOBS_DISCOVERY_FOUND_NODES_H_
#define DROVER_CONTROLLER_JOBS_DISCOVERY_FOUND_NODES_H_

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/base/status.h"
#include "controller/fleet/process_search.h"
#include "controller/model/operation.h"

namespace drover::jobs {

// In the arguments of each node, whatever its image is called, and of nothing else.
inline constexpr char kNodeProcess[] = "org.opensearch.bootstrap.OpenSearch";

using ProjectKey = std::pair<std::string, std::string>;  // host, project

// What the hosts said.
struct FleetSearch {
  std::vector<rollout::HostView> hosts;
  std::map<std::string, std::string> addresses;  // of hosts, where known
  // By host: where kNodeProcess runs. Where the agent answers and does not know, images
  // and ports count.
  std::map<std::string, StatusOr<std::vector<fleet::FoundProcess>>> running;
  // Asked afresh, with the environment of DiscoveryEnvironment().
  std::map<ProjectKey, StatusOr<rollout::ProjectView>> projects;
  // A restore waits for the scheme and the login of nodes that it has started closed.
  bool asks_closed_nodes = false;

  const rollout::ProjectView* Project(const ProjectKey& key) const;  // null: did not answer
};

// A service whose one container runs a node.
struct NodeContainer {
  std::string host, project;
  rollout::ServiceView service;

  std::string Place() const;  // host/project/service
  // Of its environment; empty where it is not set.
  std::string Variable(const std::string& name) const;
  // The same of the running container, whose Compose file may have been edited since.
  std::string RunningVariable(const std::string& name) const;
};

struct LeftOut {
  std::string sentence;   // with the cause
  ProjectKey place = {};  // without a project: the whole host; empty: outside of Compose
  bool may_run_node = true;
};

struct FoundNodes {
  std::vector<NodeContainer> nodes;  // by host, project and service
  std::vector<LeftOut> left_out;
  // Everything that runs a node in the fleet is in `nodes`.
  bool complete = true;
};

// The projects whose configuration is worth asking for and not known yet.
std::set<ProjectKey> ProjectsToInspect(const FleetSearch& search);

FoundNodes FindNodes(const FleetSearch& search);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_DISCOVERY_FOUND_NODES_H_
