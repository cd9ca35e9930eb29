// Which upgrades of a cluster still count.
#ifndef DROVER_CONTROLLER_ROLLOUT_ROLLBACK_UPGRADE_HISTORY_H_
#define DROVER_CONTROLLER_ROLLOUT_ROLLBACK_UPGRADE_HISTORY_H_

#include <string>
#include <vector>

#include "controller/rollout/rollout.h"

namespace drover::rollout {

// Null if no rollback has undone it, or that was reverted. `rollouts` are the newest first.
const Rollout* UndoneBy(const std::string& id, const std::vector<Rollout>& rollouts);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_ROLLBACK_UPGRADE_HISTORY_H_
