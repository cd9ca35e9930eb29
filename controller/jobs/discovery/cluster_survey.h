// What the clusters say of themselves, asked at the nodes that were found.
#ifndef DROVER_CONTROLLER_JOBS_DISCOVERY_CLUSTER_SURVEY_H_
#define DROVER_CONTROLLER_JOBS_DISCOVERY_CLUSTER_SURVEY_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "common/base/executor.h"
#include "controller/jobs/discovery/found_nodes.h"
#include "controller/jobs/parts.h"

namespace drover::jobs {

// A cluster that answers without a password.
struct SeenCluster {
  std::string name, uuid;
  std::vector<rollout::NodeView> nodes;
  StatusOr<std::vector<rollout::RepositoryView>> repositories = Unavailable("not requested");
  std::string problem;  // why its nodes are not known
  rollout::AccessFault fault = rollout::AccessFault::kOther;
};

struct Survey {
  // By NodeContainer::Place(): the best answer at a published port. None if the node publishes no
  // port, or if every host allows tunnels.
  std::map<std::string, rollout::EndpointView> endpoints;
  std::vector<SeenCluster> clusters;  // one for each uuid
  // The same through the node's agent; none if the agent was not asked.
  std::map<std::string, rollout::EndpointView> through_agents = {};

  // The better of the two answers; null if there is none.
  const rollout::EndpointView* AnswerOf(const NodeContainer& node) const;
  // Whether the node's host allows a tunnel to it. The node itself may not be listening yet.
  bool HasTunnel(const NodeContainer& node) const;
};

struct SurveyLogin {
  rollout::AuthSpec auth;
  std::set<std::string> places;  // of the only nodes that may get the password
};

// Blocks for as long as the slowest answers, within limits whatever hangs. Sends the password only
// to an endpoint that has refused a request without it.
// `jobs` runs what may hang; `parts` must outlive it.
Survey SurveyClusters(const Parts& parts, Executor& jobs, const std::vector<NodeContainer>& nodes,
                      const FleetSearch& search, const SurveyLogin& login = {});

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_DISCOVERY_CLUSTER_SURVEY_H_
