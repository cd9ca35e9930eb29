// An index that a client creates after the last look before a stop could get its only copy on the
// node that stops. So where clients create indexes, that node is excluded from shard allocation for
// as long as replica allocation is restricted.
#ifndef DROVER_CONTROLLER_ROLLOUT_ROLLING_NEW_SHARDS_H_
#define DROVER_CONTROLLER_ROLLOUT_ROLLING_NEW_SHARDS_H_

#include "controller/rollout/engine.h"

namespace drover::rollout {

// The batch has passed its gate: decides whether its nodes are excluded.
void PlanNodeExclusion(Engine& e, const StopGate& gate);

// Whether the cluster may have such an exclusion, or is about to get one.
bool IsExclusionPending(const Engine& e);

// Adds that decision to the settings that restrict allocation.
void AddNodeExclusion(const Engine& e, Settings* settings);

// If the cluster has an exclusion that a rollout has set, this one has to remove it. The state of
// a restored or replaced controller does not say so.
void ClaimNodeExclusion(Engine& e, const ClusterObservation& cluster);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_ROLLING_NEW_SHARDS_H_
