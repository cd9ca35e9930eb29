// What keeps a rollback from the snapshot from starting. Its own checks, and the plan and the
// outcome of the upgrade, use these rules.
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_SNAPSHOTS_RESTORE_OBSTACLES_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_SNAPSHOTS_RESTORE_OBSTACLES_H_

#include <string>
#include <vector>

#include "controller/rollout/checks/checks.h"

namespace drover::rollout {

// Only an admin certificate can restore the security index. Closed nodes have their own.
inline bool LacksAdminCertificate(const ClusterSpec& spec) {
  return !spec.auth.username.empty() && spec.tls.client_certificate.empty();
}

inline constexpr char kNeedsAdminCertificate[] =
    "restoring the security index needs an admin certificate";

// The nodes with which the node would form a new cluster; empty if its environment names none.
std::string BootstrapOf(const PlannedMember& member, const World& world);

// Why the plan's nodes would not form a new cluster if they start open. Ignores services that were
// not observed.
Problem BootstrapProblem(const Plan& plan, const World& world);

// The new cluster gets the plan's copy of the repository's settings, which has no secrets.
Problem SecretProblem(const Plan& plan, const World& world);

// Those that a closed start does not remove, for an upgrade.
std::vector<std::string> FindRestoreObstacles(const Plan& upgrade, const World& world);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_SNAPSHOTS_RESTORE_OBSTACLES_H_
