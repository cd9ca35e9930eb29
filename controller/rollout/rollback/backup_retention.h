// The input of UpgradeHistory::JudgeBackups. docs/how-to/disk-space.md has the rules.
#ifndef DROVER_CONTROLLER_ROLLOUT_ROLLBACK_BACKUP_RETENTION_H_
#define DROVER_CONTROLLER_ROLLOUT_ROLLBACK_BACKUP_RETENTION_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "controller/rollout/rollback/upgrade_history.h"

namespace drover::rollout {

struct RetentionRules {
  uint32_t keep = 0;  // upgrades; 0 is any number
  std::optional<Millis> max_age = std::nullopt;
  bool below_watermark = false;
  bool backup_only = false;  // only those of `drover backup` expire, and `keep` counts them
};

struct BackupDisk {
  std::string host = {};
  uint64_t total_bytes = 0, free_bytes = 0;
};

struct StoredBackup {
  enum class Type : uint8_t { kVolume, kSnapshot, kPulledImage };
  Type type = Type::kVolume;
  std::string rollout = {};  // that made it; an image has none
  std::string image = {};
  Time created_at{};
  uint64_t bytes = 0;
  uint64_t shared_bytes =
      0;  // with the data; they take no space until OpenSearch deletes its files
  std::vector<BackupDisk> disks = {};  // that are known to hold it
};

struct StoredBackups {
  std::vector<StoredBackup> items = {};
  bool complete = true;  // every host and repository has answered
  Time now{};
  // Of the cluster.
  bool serving = false;
  std::string uuid = {};  // empty if it does not answer
  std::string high_watermark = "90%", flood_stage = "95%";
};

// Whether a rollout that has not ended may need a backup of rollout `owner`, or a pulled image if
// that is empty.
bool MayNeedBackupOf(const Rollout& open, const std::string& owner);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_ROLLBACK_BACKUP_RETENTION_H_
