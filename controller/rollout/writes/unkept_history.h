// Which rollbacks of a cluster have writes that are neither kept nor given up.
#ifndef DROVER_CONTROLLER_ROLLOUT_WRITES_UNKEPT_HISTORY_H_
#define DROVER_CONTROLLER_ROLLOUT_WRITES_UNKEPT_HISTORY_H_

#include <vector>

#include "controller/rollout/event.h"
#include "controller/rollout/planning/unkept_writes.h"
#include "controller/rollout/rollback/upgrade_history.h"

namespace drover::rollout {

inline constexpr char kWritesKeptEvent[] = "writes.kept";

// Whether it belongs to its version, so that its writes are not copied.
bool IsSystemIndex(const std::string& name, const IndexMarks& index);
bool HasOtherDocuments(const std::string& name, const IndexMarks& now, const WriteMarks& before);

// Newest first. A revert brings them back.
std::vector<UnkeptWrites> FindUnkeptWrites(const UpgradeHistory& history);

// Whether `name` is the retained data that has the rollback's writes.
bool HoldsWritesOf(const std::string& name, const Rollout& rollback);

WritesUpdated GiveUpWrites(const Rollout& rollback, const std::string& by);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_WRITES_UNKEPT_HISTORY_H_
