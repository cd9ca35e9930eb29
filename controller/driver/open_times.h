// When the maintenance windows of a cluster file open: the engine knows neither clocks nor zones.
#ifndef DROVER_CONTROLLER_DRIVER_OPEN_TIMES_H_
#define DROVER_CONTROLLER_DRIVER_OPEN_TIMES_H_

#include <vector>

#include "common/base/status.h"
#include "controller/driver/coordinator.h"
#include "controller/rollout/rollout.h"

namespace drover::driver {

// Of the next two weeks. Windows that touch or overlap are one time.
rollout::OpenTimes OpenTimesOf(const std::vector<rollout::Window>& windows, Time now);

// FAILED_PRECONDITION where a check of the plan blocks, or no window is open for as long as it is
// expected to take: then it can be started later.
// The windows of `applied`, the current cluster file, replace those of the plan.
Status MayStart(const rollout::Plan& plan, Time now, Refusal* refusal,
                const std::optional<rollout::ClusterSpec>& applied = std::nullopt);

// FAILED_PRECONDITION where a paused rollout that has stopped no member would begin to outside of
// its cluster's windows: says when the next one opens, and what passes them.
Status MayResume(const rollout::Rollout& rollout, Time now,
                 const std::optional<rollout::ClusterSpec>& applied = std::nullopt);

}  // namespace drover::driver

#endif  // DROVER_CONTROLLER_DRIVER_OPEN_TIMES_H_
