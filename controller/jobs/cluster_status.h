// Reads the state of one cluster, and describes it with its verdict.
#ifndef DROVER_CONTROLLER_JOBS_CLUSTER_STATUS_H_
#define DROVER_CONTROLLER_JOBS_CLUSTER_STATUS_H_

#include <functional>
#include <optional>

#include "common/health/node_verdict.h"
#include "controller/jobs/cluster_looks.h"

namespace drover::jobs {

// What a cluster has answered so far.
struct ClusterAnswers {
  rollout::ClusterObservation cluster;
  bool has_nodes = false;
  std::optional<std::string> write_blocks;
};

// Blocks for as long as the cluster's timeouts allow, and calls `progress` after each answer. Asks
// agents only if their reports do not tell which node is which. `certificates_read_at` is when
// every endpoint last showed a certificate that is valid for long; they are asked once an hour.
Look ReadClusterStatus(const Parts& parts, const rollout::ClusterSpec& spec, Depth depth,
                       Time* certificates_read_at,
                       const std::function<void(const ClusterAnswers&)>& progress);

// For a caller that has waited for `timeout`. Asks nobody.
Look PartialClusterStatus(const Parts& parts, const rollout::ClusterSpec& spec, Depth depth,
                          const ClusterAnswers& answers, Millis timeout);

void HealthToProto(const health::NodeHealth& health,
                   const std::optional<rollout::ContainerView>& container, pb::NodeHealth* out);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_CLUSTER_STATUS_H_
