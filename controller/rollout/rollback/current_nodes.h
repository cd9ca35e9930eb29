// A rollback is planned for the nodes that the cluster has now, not for those of the upgrade.
#ifndef DROVER_CONTROLLER_ROLLOUT_ROLLBACK_CURRENT_NODES_H_
#define DROVER_CONTROLLER_ROLLOUT_ROLLBACK_CURRENT_NODES_H_

#include "controller/rollout/rollout.h"

namespace drover::rollout {

// `upgrade` as if its plan had had the members of `file`, each in the state that `world` shows.
// `membership.removed_nodes` names the nodes that this leaves out.
Rollout WithCurrentNodes(const Rollout& upgrade, const ClusterSpec& file, const World& world);

// The upgrade's target, or a newer version that the owner has started on its nodes since.
std::string NewestVersion(const Plan& upgrade, const World& world);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_ROLLBACK_CURRENT_NODES_H_
