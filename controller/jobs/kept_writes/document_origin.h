// Tells which documents of a restored shard are from the backup. Pure.
#ifndef DROVER_CONTROLLER_JOBS_KEPT_WRITES_DOCUMENT_ORIGIN_H_
#define DROVER_CONTROLLER_JOBS_KEPT_WRITES_DOCUMENT_ORIGIN_H_

#include <algorithm>
#include <cstdint>
#include <string>

#include "controller/rollout/planning/inventory.h"

namespace drover::jobs {

enum class Origin : uint8_t { kBackup, kUnknown, kSinceRollback };

struct ShardMarks {
  // Before the backup, in the retained data, and at the end of the rollback.
  rollout::ShardMark backup, retained, restored;
  bool is_exact = false;  // as in RetainedWrites

  // Volume backups keep the history, and a snapshot begins another one with the same documents. A
  // mark of release 0.1.0 has none, so only the first can be recognized.
  [[nodiscard]] bool ContinuesBackup(const std::string& history) const {
    const bool is_same =
        history == retained.history || (!backup.history.empty() && history == restored.history);
    return is_same && (restored.history.empty() || restored.operations >= backup.operations);
  }

  // The backup also has what was written after its mark. Marks from before the opening show that,
  // and so does a term from before a volume backup's start. A snapshot can repeat any term.
  [[nodiscard]] Origin OriginOf(const std::string& history, uint64_t sequence,
                                uint64_t term) const {
    const bool is_of_snapshot = history != retained.history;
    const uint64_t first_term = is_of_snapshot ? 0 : std::max<uint64_t>(backup.term, 1) + 1;
    if (ContinuesBackup(history) && (sequence < EndOfBackup() || term < first_term))
      return Origin::kBackup;
    const bool is_later = (history == restored.history && sequence >= restored.operations) ||
                          (!is_of_snapshot && term >= restored.term);
    return is_later ? Origin::kSinceRollback : Origin::kUnknown;
  }

  // No client has taken a sequence number below this since the rollback.
  [[nodiscard]] uint64_t EndOfBackup() const {
    return is_exact ? restored.operations : backup.operations;
  }
};

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_KEPT_WRITES_DOCUMENT_ORIGIN_H_
