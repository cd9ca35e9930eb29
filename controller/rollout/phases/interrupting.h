// Ends the waits of a running rollout that would otherwise hold back an operator's pause, or keep
// a node down and the cluster's settings changed without a limit.
#ifndef DROVER_CONTROLLER_ROLLOUT_PHASES_INTERRUPTING_H_
#define DROVER_CONTROLLER_ROLLOUT_PHASES_INTERRUPTING_H_

#include "controller/rollout/engine.h"

namespace drover::rollout {

// Pauses if such a wait has lasted long enough, and otherwise sets the alarm for that time.
void InterruptWaits(Engine& e);

// How long a running rollout waits for a host without an agent, and what to type if that is gone
// for good. Each sentence begins with a space; there may be none.
std::string AdviseOnLostHost(const Rollout& rollout, const std::string& host);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PHASES_INTERRUPTING_H_
