// The volume backups of a rolling upgrade, which are taken while all nodes run.
// See docs/adr/2027-01-09-running-nodes-are-linked.md.
#ifndef DROVER_CONTROLLER_ROLLOUT_BACKUPS_LINKING_H_
#define DROVER_CONTROLLER_ROLLOUT_BACKUPS_LINKING_H_

#include <string>

#include "controller/rollout/engine.h"
#include "controller/rollout/flow.h"

namespace drover::rollout {

// After the flush before a stop.
Flow AdvanceLinks(Engine& e);
void OnObservedForLinks(Engine& e, const World& world);
bool IsLiveBackup(const Verb& verb);
void OnLiveBackupEnded(Engine& e, int i, const OperationEnd& end);

// The upgrade has no other backup, and has not taken these yet.
bool LacksItsOnlyBackup(const Engine& e);
// For the outcome; empty unless the plan has promised them.
std::string DescribeMissingLinks(const Engine& e);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_BACKUPS_LINKING_H_
