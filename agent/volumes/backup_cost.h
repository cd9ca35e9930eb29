// What a volume backup would copy, and where to. The node may be running.
#ifndef DROVER_AGENT_VOLUMES_BACKUP_COST_H_
#define DROVER_AGENT_VOLUMES_BACKUP_COST_H_

#include <cstdint>
#include <string>
#include <vector>

#include "agent/volumes/linked_tree.h"

namespace drover::agent {

struct BackupCost {
  bool links = false;  // also if no file is large enough to be linked
  uint64_t copied_bytes = 0;
  uint64_t total_bytes = 0;
  std::string directory = {};  // `backups` or `source`
};

// Reads no contents. To see where links work, it links one file and removes that link at once.
// `backups` is the agent's directory for backups, and must exist.
StatusOr<BackupCost> MeasureBackup(const std::string& source, const std::string& backups,
                                   const WriteOnceFiles& write_once,
                                   const std::vector<std::string>& omitted);

}  // namespace drover::agent

#endif  // DROVER_AGENT_VOLUMES_BACKUP_COST_H_
