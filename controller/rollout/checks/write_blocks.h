// The blocks by which OpenSearch refuses writes, most of them because a disk is full.
#ifndef DROVER_CONTROLLER_ROLLOUT_CHECKS_WRITE_BLOCKS_H_
#define DROVER_CONTROLLER_ROLLOUT_CHECKS_WRITE_BLOCKS_H_

#include "controller/rollout/checks/checks.h"

namespace drover::rollout {

// Empty if there is none. Blocks that owners set on single indexes do not count.
Problem WriteBlocks(const ClusterObservation& cluster);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_CHECKS_WRITE_BLOCKS_H_
