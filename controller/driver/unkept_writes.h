// Reads from the store which writes are only in the retained data of rollbacks.
#ifndef DROVER_CONTROLLER_DRIVER_UNKEPT_WRITES_H_
#define DROVER_CONTROLLER_DRIVER_UNKEPT_WRITES_H_

#include <map>
#include <string>
#include <vector>

#include "controller/rollout/rollback/unkept_history.h"
#include "controller/store/rollout_store.h"

namespace drover::driver {

// A migration: release 0.1.0 recorded only in events of the fleet what became of a rollback's
// writes.
StatusOr<std::map<RolloutId, rollout::WritesUpdated>> ReadWritesFromEvents(
    store::RolloutStore& store);

}  // namespace drover::driver

#endif  // DROVER_CONTROLLER_DRIVER_UNKEPT_WRITES_H_
