// Which OpenSearch node each member of a cluster file is.
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_MATCH_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_MATCH_H_

#include <map>
#include <string>
#include <vector>

#include "controller/rollout/planning/plan.h"

namespace drover::rollout {

// Pointers are into the spec and the world that were matched; null where nothing was found, and
// then `problem` says what was seen.
struct Match {
  const MemberSpec* spec = nullptr;
  const HostView* host = nullptr;
  const ProjectView* project = nullptr;
  const ServiceView* service = nullptr;
  const NodeView* node = nullptr;
  std::string problem;
  // The node's name by what the member's own side says; empty where it says nothing.
  std::string expected_name;

  std::string Name() const;  // the node's name, else host/project/service
};

// One entry a member, in the order of the file. A member is matched by `node` in the cluster file,
// node.name in its resolved configuration, the container's host name, the published address, an
// address in its own networks, in this order; no match, or a node that two members claim, is a
// problem and never guessed (architecture.md, "Clusters").
std::vector<Match> MatchMembers(const ClusterSpec& spec, const World& world);

// The names of the nodes that are no member's.
std::vector<std::string> UnmatchedNodes(const std::vector<Match>& matches,
                                        const ClusterObservation& cluster);

// The same, but empty unless at least one of them cannot be a member that was not recognized.
std::vector<std::string> UnlistedNodes(const std::vector<Match>& matches,
                                       const ClusterObservation& cluster);

// The node of a planned member: by its id where that is known, as a container that was made anew
// may have given it another name; else by its name, or by that of `container`, which is what a node
// without one is called. Null where `nodes` does not list it.
const NodeView* NodeOf(const PlannedMember& member, const std::vector<NodeView>& nodes,
                       const std::string& container = "");

// `now`, with each node that only has another name under the one that it had in `planned`.
std::map<std::string, std::string> NamedAsPlanned(const std::map<std::string, std::string>& planned,
                                                  std::map<std::string, std::string> now);

// host/project/service
std::string Place(const MemberSpec& spec);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_MATCH_H_
