// Whether the backups that a rollout has recorded still exist.
#ifndef DROVER_CONTROLLER_ROLLOUT_ROLLBACK_DELETED_BACKUPS_H_
#define DROVER_CONTROLLER_ROLLOUT_ROLLBACK_DELETED_BACKUPS_H_

#include "controller/rollout/rollout.h"

namespace drover::rollout {

// True only if `world`, with the hosts' backups and the upgrade's snapshot, shows that no tier is
// left. What was not observed may still exist.
bool HasLostItsBackups(const Rollout& upgrade, const World& world);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_ROLLBACK_DELETED_BACKUPS_H_
