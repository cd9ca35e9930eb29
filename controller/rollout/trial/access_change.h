// A node's next container may answer differently: with or without TLS, or a login.
#ifndef DROVER_CONTROLLER_ROLLOUT_TRIAL_ACCESS_CHANGE_H_
#define DROVER_CONTROLLER_ROLLOUT_TRIAL_ACCESS_CHANGE_H_

#include "controller/rollout/rollout.h"

namespace drover::rollout {

// What the trial's container has, if the running one has the opposite; otherwise kUnknown.
Security SecurityChange(const Plan& plan, const PlannedMember& node, const NodeAccess& next);

// For a trial that has started. Blocks if the node could not join afterwards, or Drover could not
// reach it.
std::optional<StartCheck> JudgeAccessChange(const Plan& plan, const PlannedMember& node,
                                            const NodeAccess& next);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_TRIAL_ACCESS_CHANGE_H_
