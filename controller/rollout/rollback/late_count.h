// A node may take writes between its crashes, so an unattended rollback counts them at its gate.
#ifndef DROVER_CONTROLLER_ROLLOUT_ROLLBACK_LATE_COUNT_H_
#define DROVER_CONTROLLER_ROLLOUT_ROLLBACK_LATE_COUNT_H_

#include <algorithm>

#include "controller/rollout/rollback/rollback.h"

namespace drover::rollout {

// Whether that count has to wait. A node that has just started answers before it has its indexes.
inline bool AwaitsCountOfWrites(const Plan& plan, const World& world) {
  if (!plan.request.unattended || !plan.undo || !PromisesNoLoss(plan) ||
      plan.undo->start_uuid.empty())
    return false;
  const ClusterObservation& cluster = world.cluster;
  const auto is_opening = [](const ShardView& copy) {
    return copy.primary && copy.state < ShardState::kStarted;
  };
  return !world.cluster_error.empty() || cluster.health.status == "red" ||
         (cluster.indices.empty() && !plan.documents.empty()) ||
         std::ranges::any_of(cluster.shards, is_opening);
}

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_ROLLBACK_LATE_COUNT_H_
