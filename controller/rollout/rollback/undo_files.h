// A rollback that writes no file: the owner of the files reverts them first.
#ifndef DROVER_CONTROLLER_ROLLOUT_ROLLBACK_UNDO_FILES_H_
#define DROVER_CONTROLLER_ROLLOUT_ROLLBACK_UNDO_FILES_H_

#include <string>

#include "controller/rollout/planning/plan.h"

namespace drover::rollout {

// Completes a member whose `to_image` is the one to return to. It takes what its files name instead
// if that is tagged with the same version, and has its tag moved back if `restores_image` is on
// its host.
void PlanReturnFromFiles(const std::string& version, const World& world, PlannedMember* member);

// B8: the files name the images to return to.
CheckResult CheckRevertedFiles(const Plan& plan, const World& world);

// Why a restart with another image has no rollback, and what to do instead.
std::string HowToReturnToImage(const Plan& plan);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_ROLLBACK_UNDO_FILES_H_
