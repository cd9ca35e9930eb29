// Which rollouts of a cluster can be rolled back, and which backups are still needed for that.
#ifndef DROVER_CONTROLLER_ROLLOUT_ROLLBACK_UPGRADE_HISTORY_H_
#define DROVER_CONTROLLER_ROLLOUT_ROLLBACK_UPGRADE_HISTORY_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "controller/model/version.h"
#include "controller/rollout/rollout.h"

namespace drover::rollout {

// Whether a node has failed on the new image, and no retry has succeeded.
bool HasFailedOnNode(const Rollout& rollout);

// The tier that a rollback would use, or kNoTier, by the rollout's last observation. No value if
// that depends on shards that were not observed.
std::optional<int> ExpectedTier(const Rollout& rollout);

// Whether it has something to undo and a means to do it, regardless of other rollouts.
bool HasRollback(const Rollout& rollout);

// Whether the answers of UpgradeHistory could change if its record were deleted.
bool IsNeededForRollback(const Rollout& rollout);

// Whether it is a paused upgrade whose nodes all have their previous version and data back.
bool IsPausedAfterReturn(const Rollout& rollout);

// In backup_retention.h.
struct RetentionRules;
struct StoredBackups;

struct BackupVerdict {
  bool expired = false;
  std::string reason;
};

// The pointers that it returns are valid as long as it is, and null if there is no such rollout.
class UpgradeHistory {
 public:
  // Of one cluster, newest first. A question about a rollout needs all later ones.
  explicit UpgradeHistory(std::vector<Rollout> rollouts);

  [[nodiscard]] const std::vector<Rollout>& rollouts() const { return rollouts_; }
  [[nodiscard]] const Rollout* Find(const std::string& id) const;

  // Whether it found nodes on its target version that no rollout had upgraded.
  [[nodiscard]] bool FinishesUpgradeByHand(const Rollout& rollout) const;
  // The rollback that has undone it, unless that was reverted.
  [[nodiscard]] const Rollout* UndoneBy(const std::string& id) const;
  // The later rollouts that have changed a version and are still in effect, newest first.
  [[nodiscard]] std::vector<const Rollout*> ChangesAfter(const std::string& id) const;
  // Fails if it was undone, or if a later rollout has to be rolled back first. One that cannot be
  // rolled back is never in the way; `world` decides that if it is given, and `deleted` has the IDs
  // of those whose backups are gone.
  [[nodiscard]] Status CheckOrder(const std::string& id, const World* world = nullptr,
                                  const std::set<std::string>& deleted = {}) const;
  [[nodiscard]] bool CanRollBack(const std::string& id) const;

  // What `drover rollback CLUSTER` means. It may be undone already, or have no rollback: repeating
  // the command must not go back by another version.
  [[nodiscard]] const Rollout* LastUpgrade() const;
  // The newest one that can be rolled back. A repair that kept the version has backups too.
  [[nodiscard]] const Rollout* LastRestorable(bool only_upgrades) const;

  // Those whose restored data the cluster has gone on with, newest first. One that is not finished
  // counts once it has put the backup in place.
  [[nodiscard]] std::vector<const Rollout*> RollbacksInEffect() const;
  // The first of those, unless an upgrade has come since.
  [[nodiscard]] const Rollout* LatestRollback() const;

  // The rollback that has emptied the cluster, unless a later rollout has given it data or has
  // upgraded it as it is.
  [[nodiscard]] std::optional<UnfinishedRestore> FindUnfinishedRestore() const;

  // The tags whose last upgrade has failed on a node or was rolled back, with that upgrade. A
  // failed trial start does not count: it stops no node, and its cause is often the host's.
  [[nodiscard]] std::map<Version, const Rollout*> RejectedReleases() const;

  // The upgrade, with the nodes whose data later rollouts have opened counted as upgraded.
  [[nodiscard]] Rollout WithLaterChanges(Rollout upgrade) const;
  // The upgrade, with the inventory from the time of its snapshot. They differ after an adoption.
  [[nodiscard]] Rollout WithSnapshotInventory(Rollout upgrade) const;

  // By count alone: a verdict for each of `owners`, the IDs of the rollouts whose backups exist.
  [[nodiscard]] std::map<std::string, BackupVerdict> JudgeBackups(
      const std::set<std::string>& owners, uint32_t keep) const;
  // A verdict for each item, in their order (backup_retention.cc).
  [[nodiscard]] std::vector<BackupVerdict> JudgeBackups(const StoredBackups& stored,
                                                        const RetentionRules& rules) const;
  // Those of open rollouts, and the newest from which an earlier version can be restored.
  [[nodiscard]] std::set<std::string> SnapshotsInUse() const;

 private:
  // The rollout that began the upgrade which this one continues; otherwise itself.
  [[nodiscard]] const Rollout& OriginOf(const Rollout& rollout) const;

  std::vector<Rollout> rollouts_;
  std::map<std::string, size_t> positions_;       // by ID
  std::map<std::string, std::string> undone_by_;  // IDs
};

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_ROLLBACK_UPGRADE_HISTORY_H_
