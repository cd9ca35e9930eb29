// Time during which the controller could not work does not count against a rollout's timeouts.
#ifndef DROVER_CONTROLLER_ROLLOUT_MISSED_TIME_H_
#define DROVER_CONTROLLER_ROLLOUT_MISSED_TIME_H_

#include <optional>

#include "controller/rollout/rollout.h"

namespace drover::rollout {

// A timer that is long overdue shows that the controller was frozen or had no database. Returns the
// rollout with its timeouts restarted in that case, and nothing otherwise.
std::optional<Rollout> RestartTimeoutsAfterOutage(const Rollout& rollout, Time now);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_MISSED_TIME_H_
