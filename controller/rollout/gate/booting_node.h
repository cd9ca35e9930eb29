// The exception to the rule that a node outside the cluster may always stop.
#ifndef DROVER_CONTROLLER_ROLLOUT_GATE_BOOTING_NODE_H_
#define DROVER_CONTROLLER_ROLLOUT_GATE_BOOTING_NODE_H_

#include <string>

#include "controller/rollout/engine.h"

namespace drover::rollout {

// A node that is booting may join, with a shard that the cluster lacks, before its stop arrives.
// Empty if it cannot, as at the start of each run of a crash loop. Also empty once the stop has
// waited for a minute, because the stop may be what deploys the owner's fix.
std::string WhyAwaitBoot(const Engine& e, int i, const World& world, Time waiting_since);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_GATE_BOOTING_NODE_H_
