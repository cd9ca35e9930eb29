// Counts the writes that the restore of a volume backup discards.
#ifndef DROVER_CONTROLLER_ROLLOUT_ROLLBACK_LOST_WRITES_H_
#define DROVER_CONTROLLER_ROLLOUT_ROLLBACK_LOST_WRITES_H_

#include <cstdint>
#include <optional>
#include <string>

#include "controller/model/observation.h"
#include "controller/model/plugin_objects.h"
#include "controller/rollout/backups/volume_backups.h"

namespace drover::rollout {

// Whether a rollback counts operations on the index as lost.
bool CountsAsWritten(const IndexView& index);

// "NAME/UUID", so that an index that was deleted and created again counts as a new one.
std::string OperationsKey(const IndexView& index);

// The counts at a stop also list what has no count of its own: plugins' objects, and the indexes
// that are closed or red.
void AddComparedObjects(const ClusterObservation& cluster, OperationCounts* counts);
void KeepComparedObjects(const OperationCounts& from, OperationCounts* to);

struct LostWrites {
  uint64_t count = 0;  // an index or object that is new, changed or gone counts as one at least
  bool is_lower_bound = false;
  // Those outside the clients' open indexes: "a change of ISM policy logs". Empty if there is none.
  std::string details = {};
  std::string not_compared = {};  // kinds of objects: "ISM policy"

  [[nodiscard]] std::string CountInWords() const;  // "at least 2 operations"
};

// Since the primaries had `at_stop`; no value if the cluster did not tell.
std::optional<LostWrites> FindLostWrites(const OperationCounts& at_stop,
                                         const ClusterObservation& cluster);
// Only their count.
std::optional<uint64_t> WrittenSince(const OperationCounts& at_stop,
                                     const ClusterObservation& cluster);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_ROLLBACK_LOST_WRITES_H_
