// The releases that have failed or were rolled back, which version ranges skip.
#ifndef DROVER_CONTROLLER_DRIVER_RELEASES_REJECTIONS_H_
#define DROVER_CONTROLLER_DRIVER_RELEASES_REJECTIONS_H_

#include <string>

#include "controller/driver/coordinator.h"
#include "controller/rollout/planning/versions/releases.h"
#include "controller/rollout/rollback/upgrade_history.h"
#include "controller/store/rollout_store.h"

namespace drover::driver {

rollout::Rejections RejectedIn(const rollout::UpgradeHistory& history);
// The same, from the store. Cheap for a cluster whose rollouts have all succeeded.
StatusOr<rollout::Rejections> FindRejected(store::RolloutStore& store, const std::string& cluster);

// Whether the request may end the open rollout of `cluster`, if it finds a newer release.
bool MayEndReturnedRollout(Coordinator& coordinator, const rollout::PlanRequest& request,
                           const std::string& cluster);

// Adds those of `cluster` to a request for several clusters, if its target is a range.
Status ShareRejections(store::RolloutStore& store, const std::string& cluster,
                       rollout::PlanRequest* request);

}  // namespace drover::driver

#endif  // DROVER_CONTROLLER_DRIVER_RELEASES_REJECTIONS_H_
