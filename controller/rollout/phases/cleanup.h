// Sends the requests that undo a rollout's changes to the cluster (guarantee 6).
#ifndef DROVER_CONTROLLER_ROLLOUT_PHASES_CLEANUP_H_
#define DROVER_CONTROLLER_ROLLOUT_PHASES_CLEANUP_H_

#include "controller/rollout/engine.h"

namespace drover::rollout {

// Sends the next request and leaves the rollout's wait as it is; false if none is needed.
bool RequestCleanup(Engine& e);

// For FINISHING and RESTORING, which wait for the cleanup; false once it is complete.
bool AdvanceCleanup(Engine& e);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PHASES_CLEANUP_H_
