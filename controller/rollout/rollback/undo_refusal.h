// Which rollouts can be rolled back.
#ifndef DROVER_CONTROLLER_ROLLOUT_ROLLBACK_UNDO_REFUSAL_H_
#define DROVER_CONTROLLER_ROLLOUT_ROLLBACK_UNDO_REFUSAL_H_

#include "controller/rollout/rollout.h"

namespace drover::rollout {

// It has no backup of a whole cluster on one version.
bool IsPartialRepair(const Plan& plan);

// FAILED_PRECONDITION says what to do instead.
Status CheckUndoable(const Rollout& undone);

// Why Drover cannot undo the owner's own upgrade of `nodes`.
std::string NoBackupOfUpgradeByHand(const std::string& nodes);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_ROLLBACK_UNDO_REFUSAL_H_
