// Mounts that a vendor's new image ignores, because it reads its configuration elsewhere.
#ifndef DROVER_CONTROLLER_ROLLOUT_CHECKS_CONFIG_MOUNTS_H_
#define DROVER_CONTROLLER_ROLLOUT_CHECKS_CONFIG_MOUNTS_H_

#include <string>

#include "controller/rollout/checks/checks.h"

namespace drover::rollout {

// The mounts of the node's next container that its new image would ignore; empty if there are none.
Problem IgnoredConfigMounts(const CheckInput& in, const Match& match);

// Whether the next container has the mount at `destination` at the path that its new image reads.
bool ConfigMountHasMoved(const CheckInput& in, const Match& match, const std::string& destination);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_CHECKS_CONFIG_MOUNTS_H_
