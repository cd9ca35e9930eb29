// The one place that chooses a rollback, for its plan and for every offer of it.
#ifndef DROVER_CONTROLLER_ROLLOUT_ROLLBACK_CHOICE_H_
#define DROVER_CONTROLLER_ROLLOUT_ROLLBACK_CHOICE_H_

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "controller/rollout/rollback/rollback.h"
#include "controller/rollout/rollback/upgrade_history.h"

namespace drover::rollout {

// The first four have the numbers of the stored tiers.
enum class RollbackMethod : uint8_t {
  kNothingToReplace,
  kReplicas,
  kVolumeBackups,
  kSnapshot,
  kUnknown  // it depends on shards that were not observed
};

struct RollbackChoice {
  Rollout upgrade;  // its record, corrected by what later rollouts have done
  RollbackMethod method = RollbackMethod::kUnknown;
  PlanRequest request = {};  // if there was an observation, and there is data to replace
};

// The rollback of the rollout `id` with the tier `wanted`, or with the best one if that is 0. Fails
// with the reason if there is none. Without `world`, it goes by the rollout's last observation.
// `deleted` has the IDs of later upgrades whose backups are gone.
StatusOr<RollbackChoice> ChooseRollback(const UpgradeHistory& history, const std::string& id,
                                        int wanted, const World* world = nullptr,
                                        const std::set<std::string>& deleted = {});

// Whether the end of this open upgrade is its whole rollback.
bool NeedsOnlyAbort(const Rollout& upgrade);

// The record that an upgrade would have left, for nodes that somebody else has upgraded. It has no
// backup, and the cluster's name in place of an ID. No value unless the nodes run two versions.
std::optional<Rollout> UpgradeByHand(const ClusterSpec& spec, const World& world);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_ROLLBACK_CHOICE_H_
