// A rollback, revert or repair that fails before it has moved any data leaves the cluster as it
// found it: the nodes that were running start again, the others stay down, and it can be aborted.
#ifndef DROVER_CONTROLLER_ROLLOUT_ROLLBACK_UNMOVED_DATA_H_
#define DROVER_CONTROLLER_ROLLOUT_ROLLBACK_UNMOVED_DATA_H_

#include <string>
#include <vector>

#include "controller/rollout/gate/stop_gate.h"

namespace drover::rollout {

void RecordRunningNodes(Engine& e, const StopGate& gate);
// Call it with the result of each failed operation of a node.
void NoteUnmovedData(Engine& e, int i, const OperationEnd& end);

// Whether a stopped node on unchanged data is to start again on the way to a pause or an end.
bool StartsAsFound(const Engine& e, const MemberState& node);

// For Undo::nothing_pending. `newest` has the cluster's rollouts, newest first.
bool LeftNothingPending(const std::string& upgrade, const std::vector<Rollout>& newest);
// False if the abort of this rollback would wait for a cluster that was down before it.
bool CanEndAsFound(const Rollout& rollback);
// On the way to an end: the settings in a backup that was not restored need no cleanup.
void DropCleanupOfBackups(Engine& e);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_ROLLBACK_UNMOVED_DATA_H_
