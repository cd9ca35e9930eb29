// What a repair adds if its data comes from a backup. Otherwise these do nothing.
#ifndef DROVER_CONTROLLER_ROLLOUT_REPAIR_RESTORED_BACKUP_H_
#define DROVER_CONTROLLER_ROLLOUT_REPAIR_RESTORED_BACKUP_H_

#include <map>
#include <string>

#include "controller/rollout/engine.h"

namespace drover::rollout {

// The backup has the settings from its stop. Call this once the nodes have joined: a cluster that
// never starts could not confirm them, and the repair could not end.
void RecordCleanupOfBackup(Engine& e);

// Reports as problems whatever the cluster lacks. `documents` are its counts by index.
void CompareWithBackup(Engine& e, const World& world,
                       const std::map<std::string, uint64_t>& documents);

// RestoreMetadata then adapts them.
bool HasRepositoriesFromBackup(const Plan& plan);

// Whether it starts restored nodes whose original may still run.
bool IsRestoredCopy(const Plan& plan);

// Whether such nodes could still write to the original's repositories. Until then they start
// closed.
bool SharesRepositories(const Rollout& rollout);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_REPAIR_RESTORED_BACKUP_H_
