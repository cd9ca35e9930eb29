#include "controller/opensearch/settled.h"

namespace drover::opensearch {

StatusOr<rollout::ClusterObservation> ObserveSettled(ClusterApi& api, Millis patience) {
  // Where clients create indexes all the time, the next one may be starting by the second look.
  constexpr int kMostWaits = 5;
  rollout::HealthCondition rest;
  rest.no_initializing_shards = true;
  rest.no_relocating_shards = true;
  StatusOr<rollout::ClusterObservation> seen = api.Observe();
  for (int waits = 0; waits < kMostWaits && seen.ok(); ++waits) {
    const rollout::HealthView& health = seen->health;
    if (health.initializing + health.relocating + health.in_flight_fetch == 0) break;
    const StatusOr<rollout::HealthView> awaited = api.AwaitHealth(rest, patience, {});
    seen = api.Observe();
    if (!awaited.ok() || awaited->timed_out) break;
  }
  return seen;
}

}  // namespace drover::opensearch
