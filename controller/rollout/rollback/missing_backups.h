#ifndef DROVER_CONTROLLER_ROLLOUT_ROLLBACK_MISSING_BACKUPS_H_
#define DROVER_CONTROLLER_ROLLOUT_ROLLBACK_MISSING_BACKUPS_H_

#include <vector>

#include "controller/rollout/rollout.h"

namespace drover::rollout {

// The positions of the nodes for which a rollback has no volume backup. One that was added after
// the upgrade needs none.
inline std::vector<int> NodesWithoutBackup(const Rollout& rollout) {
  const UsableBackups backups = rollout.backups.ForRollback(rollout.members);
  std::vector<int> nodes;
  for (size_t i = 0; i < rollout.members.size(); ++i) {
    if (backups.paths[i].empty() && !rollout.plan->members[i].added)
      nodes.push_back(static_cast<int>(i));
  }
  return nodes;
}

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_ROLLBACK_MISSING_BACKUPS_H_
