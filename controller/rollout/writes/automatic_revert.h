// A rollback that fails before any client has reached its nodes ends as FAILED, and the driver
// starts its revert. See docs/adr/2027-01-06-a-rollback-is-all-or-nothing.md.

#ifndef DROVER_CONTROLLER_ROLLOUT_WRITES_AUTOMATIC_REVERT_H_
#define DROVER_CONTROLLER_ROLLOUT_WRITES_AUTOMATIC_REVERT_H_

#include <optional>
#include <string>

#include "controller/rollout/engine.h"
#include "controller/rollout/rollback/upgrade_history.h"

namespace drover::rollout {

// Why Drover could not revert this rollback by itself; empty if it could.
std::string WhyNoRevert(const Plan& rollback);
// Whether it has ended, and has left the rest to its revert.
bool HasLeftToRevert(const Rollout& rollback);
// The same in each controller, so it is started once.
RolloutId IdOfRevert(const RolloutId& rollback);
// That one, or an operator's that has ended the rollback and is still open. `history` may be null.
std::optional<RolloutId> FindRevertToFollow(const Rollout& rollback, const UpgradeHistory* history);
StatusOr<Plan> PlanAutomaticRevert(const Rollout& rollback, const UpgradeHistory& history,
                                   const World& world);

// After any failure. False if the rollout has to pause instead.
bool BeginsRevert(Engine& e, const std::string& reason);
// These two take the place of the cleanup in RESTORING, which the revert inherits.
void AdvanceRevert(Engine& e);
void OnObservedForRevert(Engine& e, const Observed& seen);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_WRITES_AUTOMATIC_REVERT_H_
