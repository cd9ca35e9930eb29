// Hosts that clusters share are worked on by one rollout at a time. No lock is stored: who holds a
// host follows from the committed rollouts.
#ifndef DROVER_CONTROLLER_ROLLOUT_GATE_HOST_LOCKS_H_
#define DROVER_CONTROLLER_ROLLOUT_GATE_HOST_LOCKS_H_

#include <map>
#include <string>
#include <vector>

#include "controller/rollout/rollout.h"

namespace drover::rollout {

// The hosts that `asking` may not take now → who has them: another rollout whose members are on
// their way there, or one that has waited for them longer.
std::map<std::string, std::string> BusyHosts(const Rollout& asking,
                                             const std::vector<const Rollout*>& others);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_GATE_HOST_LOCKS_H_
