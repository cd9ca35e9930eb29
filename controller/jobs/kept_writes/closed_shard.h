// Makes the documents of a closed cluster equal to those of one retained shard.

#ifndef DROVER_CONTROLLER_JOBS_KEPT_WRITES_CLOSED_SHARD_H_
#define DROVER_CONTROLLER_JOBS_KEPT_WRITES_CLOSED_SHARD_H_

#include <functional>
#include <memory>

#include "controller/jobs/kept_writes/index_definition.h"
#include "controller/jobs/kept_writes/shard_choice.h"
#include "controller/jobs/kept_writes/shard_reader.h"
#include "drover/control/v1/index.pb.h"

namespace drover::jobs {

struct ClosedShardOrder {
  const IndexDefinition& index;  // the live one has its settings, but no obstacles
  ChangedShard shard;
  bool takes_new = true;  // false for a backing index that has been rolled over
  // Clients may write already, so it replaces no document of the same or a higher version.
  bool only_adds = false;
  // Is called before each request, also to wait for `delay`. An error ends the copy.
  std::function<Status(Millis delay)> go_on = {};
  // The mark is from after the restore, so it can include operations that the retained shard has
  // never had: those of a plugin, and unacknowledged ones of another copy.
  bool checks_mark = false;
};

// Keeps their routing and versions. Adds to the counts of `result`, and may be repeated.
Status CopyClosedShard(const NodeAccess& retained, opensearch::RestClient& live,
                       const ClosedShardOrder& order, control::v1::KeptIndex* result);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_KEPT_WRITES_CLOSED_SHARD_H_
