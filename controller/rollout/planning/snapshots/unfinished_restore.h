// What the attention item, the repair and check P52 say about a cluster that a rollback has
// emptied.
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_SNAPSHOTS_UNFINISHED_RESTORE_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_SNAPSHOTS_UNFINISHED_RESTORE_H_

#include <string>

#include "common/base/printed_commands.h"
#include "controller/rollout/planning/world/world.h"

namespace drover::rollout {

struct UnfinishedRestoreText {
  std::string problem;
  std::string finish, revert;  // commands
  std::string choices;         // all that can be done, with those commands
  // Of the attention item. Earlier releases used it for their warning, so a dismissal still holds.
  std::string subject;
};

inline UnfinishedRestoreText TextOf(const UnfinishedRestore& restore, const std::string& cluster) {
  UnfinishedRestoreText text;
  text.problem = restore.has_some_data
                     ? "the cluster lacks data: the snapshot is not fully restored"
                     : "the cluster is empty: the snapshot is not restored";
  text.finish = printed::Rollback(cluster);
  text.revert = printed::Revert(restore.rollback);
  text.choices = "to finish the rollback: " + text.finish +
                 "; to get the data from before it back: " + text.revert;
  text.subject = "rollout " + restore.rollback + " stack";
  return text;
}

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_SNAPSHOTS_UNFINISHED_RESTORE_H_
