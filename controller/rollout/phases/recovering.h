// The shards of members that are back, and copies that hang. Not for other rooms.
#ifndef DROVER_CONTROLLER_ROLLOUT_PHASES_RECOVERING_H_
#define DROVER_CONTROLLER_ROLLOUT_PHASES_RECOVERING_H_

#include <string>
#include <vector>

#include "controller/rollout/engine.h"

namespace drover::rollout {

// How long one health request waits for green.
inline constexpr Millis kRecoverWait{5'000};

// When a wait for shards ends unless something moves.
Time RecoverUntil(const Engine& e);

void OnRecovering(Engine& e, const std::vector<int>& batch, const ObserveWorld& asked,
                  const World& world);

// Whether there are copies that the cluster can begin anew: they recover, or it has given them up.
bool MayRecoverIfAsked(const ClusterObservation& cluster);

// Where nothing has moved for long, by `mark`, the cluster is asked to begin anew, once for a
// batch. True where it was asked now.
bool BeginsCopiesAnew(Engine& e, const std::string& mark, const ClusterObservation& cluster);

// After a health request that did not end with green. A large cluster state is fetched less often
// than the health.
void ObserveRecoveryIfDue(Engine& e, const std::vector<int>& batch, const HealthSeen& seen);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PHASES_RECOVERING_H_
