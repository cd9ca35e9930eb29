// Checks that a rollback can finish, before it touches a volume.
#ifndef DROVER_CONTROLLER_ROLLOUT_ROLLBACK_UNDO_VALIDATION_H_
#define DROVER_CONTROLLER_ROLLOUT_ROLLBACK_UNDO_VALIDATION_H_

#include "controller/rollout/planning/plan.h"

namespace drover::rollout {

// B6: each node gets an image that contains the version it returns to.
CheckResult CheckRollbackImages(const Plan& plan, const World& world);

// B7: the cluster accepts the restore requests of a tier 3 rollback.
CheckResult CheckRestoreRequests(const Plan& plan, const World& world);

// The registration of the repository with the snapshot of `undone`, as a new cluster gets it.
RepositoryView StoredRepository(const Plan& undone);

// P12. No value unless a plugin was installed inside a container that the upgrade has replaced.
std::optional<CheckResult> CheckRollbackPlugins(const Plan& plan, const World& world);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_ROLLBACK_UNDO_VALIDATION_H_
