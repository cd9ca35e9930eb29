// The backup or replacement of a stopped node's volume.
#ifndef DROVER_CONTROLLER_ROLLOUT_NODE_VOLUMES_H_
#define DROVER_CONTROLLER_ROLLOUT_NODE_VOLUMES_H_

#include "controller/rollout/engine.h"

namespace drover::rollout {

// What is done with the volume of a member that is down: a copy, or the change that a rollback
// makes.
void AdvanceVolume(Engine& e, int i);
// The operation itself. An agent continues one that was interrupted.
void OrderVolume(Engine& e, int i);
// Whether a cold copy of the member's volume is still to be made. What the new image has opened is
// no way back, and neither are the copies of the others then.
bool OwesCopy(const Engine& e, int i);
// Members that owed a copy until the new image was seen to have run go on without one.
void PassCopies(Engine& e, const std::vector<int>& batch);
// A look at the cluster that one member waits for.
void OnMemberObserved(Engine& e, int i, const World& world);
// Member `i` serves again with its old image: cold copies of before are not of the next stop. In a
// full stop those of all members, as copies of two moments make no cluster; else its own.
void GiveUpCopies(Engine& e, int i);
void OnVolumeChanged(Engine& e, int i, const OperationEnd& end);
void OnCopied(Engine& e, int i, const OperationEnd& end);
void SayCopied(Engine& e, int i, const OperationEnd& end);
// Before the first member of a full stop starts: whether the member has run since its copy.
void LookSinceCopy(Engine& e, int i);
void OnSeenSinceCopy(Engine& e, int i, const ContainerSeen& seen);
// For UpService::backup. The only cluster manager takes writes if it is started after that check.
std::string BackupToCheckAtStart(const Engine& e, int i);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_NODE_VOLUMES_H_
