#include "controller/rollout/rollback/deleted_backups.h"

#include <algorithm>

#include "controller/rollout/rollback/undo_plan.h"

namespace drover::rollout {

bool HasLostItsBackups(const Rollout& upgrade, const World& world) {
  const std::string name = upgrade.backups.ForRollback(upgrade.members).name;
  const bool lacks_volume =
      std::ranges::any_of(upgrade.plan->members, [&](const PlannedMember& node) {
        return world.hosts_with_copies_told.contains(node.host) &&
               !world.cold_copies.contains(CopyName(node, name));
      });
  const bool lacks_snapshot = world.way_back
                                  ? world.way_back->state.empty()
                                  : world.way_back_unregistered &&
                                        world.cluster.cluster_uuid == upgrade.plan->ClusterUuid();
  const auto has_tier = [&](int tier) { return UndoRequest(upgrade, tier, world).ok(); };
  return !has_tier(1) && (lacks_volume || !has_tier(2)) && (lacks_snapshot || !has_tier(3));
}

}  // namespace drover::rollout
