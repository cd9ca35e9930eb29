// What the other parts ask about a full-cluster restart.
#ifndef DROVER_CONTROLLER_ROLLOUT_FULL_RESTART_FULL_STOP_H_
#define DROVER_CONTROLLER_ROLLOUT_FULL_RESTART_FULL_STOP_H_

#include "controller/rollout/engine.h"

namespace drover::rollout {

// Where members that start again would be of two versions: none may then.
bool MixesVersions(const Engine& e);
// Why the rollout cannot be left as it is, and what can be done; empty where it can.
std::string StandsBetween(const Rollout& rollout);
// Record how many operations the offline backups have: at least, and at the end exactly.
void NoteOperationsBeforeStop(Engine& e, const World& world);
void NoteOperations(Engine& e, const World& world);

// No value unless the cluster has given those of every index.
std::optional<OperationCounts> CountOperations(const World& world);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_FULL_RESTART_FULL_STOP_H_
