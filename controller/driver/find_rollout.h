// Finds rollouts and campaigns without decoding the history.
#ifndef DROVER_CONTROLLER_DRIVER_FIND_ROLLOUT_H_
#define DROVER_CONTROLLER_DRIVER_FIND_ROLLOUT_H_

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "common/base/ids.h"
#include "common/base/status.h"
#include "controller/rollout/rollback/upgrade_history.h"
#include "controller/store/rollout_store.h"

namespace drover::driver {

// Returns NOT_FOUND if no cluster has this name.
using ClusterLookup = std::function<Status(const std::string& name)>;

// `reference` is, in this order: a full ID; a cluster name, for its open or else its newest
// rollout; or the prefix of exactly one ID among all rollouts and campaigns. A cluster name is
// never taken as a prefix. INVALID_ARGUMENT if it is ambiguous; NOT_FOUND also if it refers to the
// other kind.
StatusOr<RolloutId> FindRollout(store::RolloutStore& store, const std::string& reference,
                                const ClusterLookup& find_cluster);
StatusOr<std::string> FindCampaign(store::RolloutStore& store, const std::string& reference,
                                   const ClusterLookup& find_cluster);

// Decodes only the rollouts that match. Newest first.
StatusOr<std::vector<rollout::Rollout>> LoadRollouts(store::RolloutStore& store,
                                                     const store::EntryQuery& query);
// Of all clusters if `cluster` is empty.
StatusOr<std::vector<rollout::Rollout>> OpenRollouts(store::RolloutStore& store,
                                                     const std::string& cluster);

// Back to the rollout `since` and `earlier` more; all of them if there is none with that ID.
StatusOr<rollout::UpgradeHistory> LoadHistory(store::RolloutStore& store,
                                              const std::string& cluster,
                                              const std::string& since = "", size_t earlier = 0);

// UpgradeHistory::FindUnfinishedRestore. Decodes nothing if all rollouts have ended well.
StatusOr<std::optional<rollout::UnfinishedRestore>> FindUnfinishedRestore(
    store::RolloutStore& store, const std::string& cluster);

// The rollout from which a history has to begin, to judge the commands that `rollout` offers.
// Empty, for all of it, if it has finished another upgrade.
inline std::string HistoryStartOf(const rollout::Rollout& rollout) {
  const rollout::Plan& plan = *rollout.plan;
  if (plan.mixed_versions && !plan.undo) return "";
  const std::string& upgrade = plan.undo ? plan.undo->rollout : plan.last_upgrade;
  return upgrade.empty() ? rollout.id.str() : upgrade;
}

}  // namespace drover::driver

#endif  // DROVER_CONTROLLER_DRIVER_FIND_ROLLOUT_H_
