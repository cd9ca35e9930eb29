// Reads from the store what became of the writes that earlier rollbacks have retained.
#ifndef DROVER_CONTROLLER_DRIVER_UNKEPT_WRITES_H_
#define DROVER_CONTROLLER_DRIVER_UNKEPT_WRITES_H_

#include <deque>
#include <utility>

#include "controller/rollout/writes/unkept_history.h"
#include "controller/store/rollout_store.h"

namespace drover::driver {

using WritesUpdates = std::deque<std::pair<RolloutId, rollout::WritesUpdated>>;

// A migration: release 0.1.0 recorded only in events of the fleet what became of a rollback's
// writes. Store them in this order, the oldest first: it stops at the newest that has a record.
StatusOr<WritesUpdates> ReadWritesFromEvents(store::RolloutStore& store);

}  // namespace drover::driver

#endif  // DROVER_CONTROLLER_DRIVER_UNKEPT_WRITES_H_
