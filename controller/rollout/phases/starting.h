// RESTORING: starting stopped nodes again. engine.h declares the rest of starting.cc.
#ifndef DROVER_CONTROLLER_ROLLOUT_PHASES_STARTING_H_
#define DROVER_CONTROLLER_ROLLOUT_PHASES_STARTING_H_

#include <string>

#include "controller/rollout/engine.h"

namespace drover::rollout {

// The agent of `host` is back. Its nodes that were given up get another try, unless the final
// observation has begun.
void RetryStartsOnHost(Engine& e, const std::string& host);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PHASES_STARTING_H_
