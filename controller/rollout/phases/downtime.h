// The time in which no cluster manager runs: when it was, and what clients and settings lose in it.
#ifndef DROVER_CONTROLLER_ROLLOUT_PHASES_DOWNTIME_H_
#define DROVER_CONTROLLER_ROLLOUT_PHASES_DOWNTIME_H_

#include "controller/rollout/engine.h"

namespace drover::rollout {

// Whether the cluster does not serve while the node of this slot is down.
bool CausesDowntime(const Engine& e, int slot);

// After the gate has let the batch stop, with what it has seen.
void BeginDowntime(Engine& e, const World& world);

// When the node of this slot serves again.
void EndDowntime(Engine& e, int slot);

// Records the indexes that clients have written to since the rollout's inventory.
void NoteWrittenIndexes(Engine& e, const World& world);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PHASES_DOWNTIME_H_
