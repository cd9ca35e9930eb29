// Decides whether work on a cluster may start: one rollout or one job at a time.
#ifndef DROVER_CONTROLLER_DRIVER_CLUSTER_LOCKS_H_
#define DROVER_CONTROLLER_DRIVER_CLUSTER_LOCKS_H_

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "controller/driver/coordinator.h"

namespace drover::driver {

// A rollout has its cluster until it finishes, and a job until its ClusterLock is destroyed.
// Cluster files that share a node count as one cluster. Not thread safe, but any thread may destroy
// a lock.
class ClusterLocks {
 public:
  using Rollouts = std::map<RolloutId, rollout::Rollout>;

  // FAILED_PRECONDITION names the job, or the one of `rollouts`, that has the cluster.
  Status CheckIdle(const rollout::ClusterSpec& cluster, const Rollouts& rollouts) const;
  // Fails like CheckIdle. `work` names the job in messages: "a reindex".
  StatusOr<std::unique_ptr<ClusterLock>> Lock(const rollout::ClusterSpec& cluster,
                                              const std::string& work, const Rollouts& rollouts);
  // Such as "a reindex of cluster logs".
  std::vector<std::string> RunningJobs() const;

 private:
  struct Job {
    rollout::ClusterSpec cluster;
    std::string work;
    std::weak_ptr<void> running;
  };
  std::vector<Job> jobs_;
};

}  // namespace drover::driver

#endif  // DROVER_CONTROLLER_DRIVER_CLUSTER_LOCKS_H_
