// What the other phases need to know about a rollout's snapshot.
#ifndef DROVER_CONTROLLER_ROLLOUT_PHASES_SNAPSHOTTING_H_
#define DROVER_CONTROLLER_ROLLOUT_PHASES_SNAPSHOTTING_H_

#include "controller/rollout/engine.h"

namespace drover::rollout {

// Whether a rollback to it would lose more than a few minutes of writes that another could save.
bool IsSnapshotOld(const Engine& e);

// Removes the unfinished snapshot, and its repository if that was created for it.
DeleteSnapshot SnapshotRemoval(const Rollout& rollout);

void OnSnapshotDeleted(Engine& e);

// Whether the snapshot is the only way to undo the upgrade, now that every node is done.
bool NeedsSnapshotToGoBack(const Rollout& rollout);
// Adds to the outcome what a restore would leave out, and why a rollback would be refused.
void ReportSnapshot(Engine& e, const World& world);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PHASES_SNAPSHOTTING_H_
