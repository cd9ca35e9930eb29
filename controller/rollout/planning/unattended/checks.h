// What a rollout needs if nobody reads its warnings. See docs/how-to/unattended.md.
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_UNATTENDED_CHECKS_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_UNATTENDED_CHECKS_H_

#include <vector>

#include "controller/rollout/planning/plan.h"
#include "controller/rollout/planning/unkept_writes.h"

namespace drover::rollout {

inline constexpr char kOnlyImageCheck[] = "U1";
inline constexpr char kProvenReturnCheck[] = "U2";

// Unless the request is unattended, it only warns of what U4 would block. The plan has its
// safeguards already.
void AddUnattendedChecks(const Plan& plan, const World& world, std::vector<CheckResult>* checks);

// U4 alone, for a repair.
void CheckUnkeptWrites(const Plan& plan, const std::vector<UnkeptWrites>& writes,
                       std::vector<CheckResult>* checks);

// U1 alone, for the plan's nodes and companions.
CheckResult CheckOnlyImageChanges(const Plan& plan, const World& world);

// U3, for the plan of an unattended rollback.
CheckResult CheckNothingIsLost(const Plan& plan, const Undo& undo, const World& world);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_UNATTENDED_CHECKS_H_
