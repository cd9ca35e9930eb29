// Which of the nodes that were found are one cluster. Pure.
#ifndef DROVER_CONTROLLER_JOBS_DISCOVERY_NODE_GROUPS_H_
#define DROVER_CONTROLLER_JOBS_DISCOVERY_NODE_GROUPS_H_

#include <string>
#include <vector>

#include "controller/jobs/discovery/cluster_survey.h"
#include "controller/jobs/discovery/found_nodes.h"

namespace drover::jobs {

struct GroupMember {
  const NodeContainer* container = nullptr;
  // What the cluster file has to say of its node: empty where the container itself tells which one
  // it is.
  std::string node;
  // Its node could not be told from the cluster's other ones.
  bool unknown = false;
};

// How the members of a cluster that did not answer were put together.
enum class GroupedBy { kCluster, kClusterName, kSeedHosts, kProject };

struct NodeGroup {
  const SeenCluster* cluster = nullptr;  // null: it did not answer
  GroupedBy by = GroupedBy::kCluster;
  std::string name;                              // the cluster's, else the best there is
  std::vector<GroupMember> members;              // by place
  std::vector<const rollout::NodeView*> absent;  // nodes of the cluster that are no member
  std::vector<std::string> unknown_seeds;        // of discovery.seed_hosts, where it did not answer
};

// Pointers are into the arguments, which must outlive the groups. Groups without a cluster come
// last.
std::vector<NodeGroup> GroupNodes(const std::vector<NodeContainer>& nodes, const Survey& survey,
                                  const FleetSearch& search);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_DISCOVERY_NODE_GROUPS_H_
