// What the clusters say of themselves, asked at the nodes that were found.
#ifndef DROVER_CONTROLLER_JOBS_CLUSTER_SURVEY_H_
#define DROVER_CONTROLLER_JOBS_CLUSTER_SURVEY_H_

#include <map>
#include <string>
#include <vector>

#include "common/base/executor.h"
#include "controller/jobs/found_nodes.h"
#include "controller/jobs/parts.h"

namespace drover::jobs {

// A cluster that answers without a password.
struct SeenCluster {
  std::string name, uuid;
  std::vector<rollout::NodeView> nodes;
  std::vector<rollout::RepositoryView> repositories;
  std::string problem;  // why its nodes are not known
};

struct Survey {
  // By NodeContainer::Place(): the best answer there was; none where the node publishes no port.
  std::map<std::string, rollout::EndpointView> endpoints;
  std::vector<SeenCluster> clusters;  // one for each uuid
};

// Blocks for as long as the slowest answers, within limits whatever hangs. Sends no password.
// `jobs` runs what may hang; `parts` must outlive it.
Survey SurveyClusters(const Parts& parts, Executor& jobs, const std::vector<NodeContainer>& nodes,
                      const std::map<std::string, std::string>& host_addresses);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_CLUSTER_SURVEY_H_
