// Whether the hosts can replace the nodes' data. They are asked while the nodes still run.
#ifndef DROVER_CONTROLLER_ROLLOUT_ROLLBACK_RESTORE_CHECK_H_
#define DROVER_CONTROLLER_ROLLOUT_ROLLBACK_RESTORE_CHECK_H_

#include "controller/rollout/gate/stop_gate.h"

namespace drover::rollout {

// B10, of a rollback, revert or repair.
CheckResult CheckFilesAndSpace(const Plan& plan, const World& world);

// The same right before the stop, for the nodes whose data has not been touched. A rollback
// also needs its access to the cluster (B5).
RuleVerdict DataCanBeReplaced(const StopGate& gate);

// The evidence of a check that blocks a rollback from the backups of running nodes; or empty.
std::string WhyLinksAreUnusable(const Plan& plan);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_ROLLBACK_RESTORE_CHECK_H_
