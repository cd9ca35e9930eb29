// Which of several clusters can go to a version: looks at them side by side.
#ifndef DROVER_CONTROLLER_API_CLUSTERS_OUTLOOKS_H_
#define DROVER_CONTROLLER_API_CLUSTERS_OUTLOOKS_H_

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "common/base/executor.h"
#include "controller/api/server/stream.h"
#include "controller/jobs/cluster_looks.h"
#include "controller/jobs/selection.h"

namespace drover::api {

namespace pb = drover::control::v1;

// Thread safe.
class Outlooks {
 public:
  // Both must outlive this object; `looks` is shut down first.
  Outlooks(const jobs::Parts& parts, jobs::ClusterLooks& looks);

  // Begins with all of `clusters`; what is known of one is sent at once. `wanted` names no cluster.
  // Once nobody reads any more, no further look begins.
  std::unique_ptr<jobs::Source<pb::CheckClustersResponse>> Begin(
      const std::vector<jobs::KnownCluster>& clusters, const rollout::PlanRequest& wanted,
      const std::shared_ptr<Stream>& stream);

  void Shutdown();

 private:
  class Run;

  void LookAt(const std::shared_ptr<Run>& run, const jobs::KnownCluster& cluster);
  // For one that answers and runs `version`.
  void PlanFor(const std::shared_ptr<Run>& run, const jobs::KnownCluster& cluster,
               const std::string& version);

  const jobs::Parts& parts_;
  jobs::ClusterLooks& looks_;
  std::atomic<bool> stopping_{false};
  Executor planners_;  // last: its jobs use what is above
};

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_CLUSTERS_OUTLOOKS_H_
