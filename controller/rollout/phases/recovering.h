// The shards of members that are back, and copies that hang. Not for other rooms.
#ifndef DROVER_CONTROLLER_ROLLOUT_PHASES_RECOVERING_H_
#define DROVER_CONTROLLER_ROLLOUT_PHASES_RECOVERING_H_

#include <string>
#include <vector>

#include "controller/rollout/engine.h"

namespace drover::rollout {

// How long one health request waits for green.
inline constexpr Millis kRecoverWait{5'000};
// The same, but shorter at first: shards that have failed or are delayed show at once.
Millis HealthWaitOfRecovery(const Engine& e, const std::vector<int>& batch);

// When a wait for shards ends unless something moves.
Time RecoverUntil(const Engine& e);

void OnRecovering(Engine& e, const std::vector<int>& batch, const ObserveWorld& asked,
                  const World& world);

// "; the cluster says …" about a shard that holds up the current batch. Empty if it was not asked.
std::string ExplainUnassigned(const Engine& e, const ClusterObservation& cluster);

// Whether there are copies that recover, have failed or are delayed.
bool MayRecoverIfAsked(const ClusterObservation& cluster);

// Asks the cluster to try again, once for a batch: at once for copies that it has given up, and for
// others if nothing has moved for long, by `mark`. Pauses if it gives one up again. True if it has
// done either. Otherwise it may have asked to end a useless delay, and the caller goes on waiting.
bool BeginsCopiesAnew(Engine& e, const std::string& mark, const ClusterObservation& cluster);

// After a health request that did not end with green. A large cluster state is fetched less often
// than the health.
void ObserveRecoveryIfDue(Engine& e, const std::vector<int>& batch, const HealthSeen& seen);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PHASES_RECOVERING_H_
