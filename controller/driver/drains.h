// Plans the rollouts that drain a host: one for each cluster or service with a node on it.
#ifndef DROVER_CONTROLLER_DRIVER_DRAINS_H_
#define DROVER_CONTROLLER_DRIVER_DRAINS_H_

#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "controller/driver/coordinator.h"

namespace drover::driver {

// Those of `all` that have a member on the host.
std::vector<rollout::ClusterSpec> ClustersOn(const std::string& host,
                                             const std::vector<rollout::ClusterSpec>& all);

// A plan for each of `clusters`, also if checks block; saves nothing. `wanted.drain` names the
// host. Once all are saved, starting the first plan starts all of them.
StatusOr<std::vector<rollout::Plan>> DraftDrain(Coordinator& coordinator,
                                                const std::vector<rollout::ClusterSpec>& clusters,
                                                const rollout::PlanRequest& wanted,
                                                const std::string& by);

// The times in which the maintenance windows of all `clusters` are open; nothing if none has
// windows, or `request` waives them.
std::optional<rollout::OpenTimes> CommonOpenTimes(const std::vector<rollout::ClusterSpec>& clusters,
                                                  const rollout::PlanRequest& request, Time now);

// The open rollouts that drain a host. Thread safe.
class DrainList {
 public:
  // Call with each committed rollout.
  void Update(const rollout::Rollout& rollout);
  std::vector<rollout::Rollout> All() const;

 private:
  mutable std::mutex mutex_;
  std::map<RolloutId, rollout::Rollout> open_;
};

}  // namespace drover::driver

#endif  // DROVER_CONTROLLER_DRIVER_DRAINS_H_
