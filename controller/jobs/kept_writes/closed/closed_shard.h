// Makes the documents of a closed cluster equal to those of one retained shard.

#ifndef DROVER_CONTROLLER_JOBS_KEPT_WRITES_CLOSED_CLOSED_SHARD_H_
#define DROVER_CONTROLLER_JOBS_KEPT_WRITES_CLOSED_CLOSED_SHARD_H_

#include <functional>
#include <memory>
#include <mutex>

#include "controller/jobs/kept_writes/index_definition.h"
#include "controller/jobs/kept_writes/shard_choice.h"
#include "controller/jobs/kept_writes/shard_reader.h"
#include "drover/control/v1/index.pb.h"

namespace drover::jobs {

struct ClosedShardOrder {
  const IndexDefinition& index;  // the live one has its settings, but no obstacles
  ChangedShard shard;
  bool takes_new = true;  // false for a backing index that has been rolled over
  bool is_new = false;    // the live index, so it has nothing to delete
  // Is called before each request, also to wait for `delay`. An error ends the copy.
  std::function<Status(Millis delay)> go_on = {};
  // The live shard can have operations that the retained one has never had: those of another
  // history, or with a mark from after the restore, those of a plugin and unacknowledged ones.
  bool checks_mark = false;
  std::mutex* settings = nullptr;  // held while one of the index is changed for this shard
};

// Keeps their routing and versions. Adds to the counts of `result`, and may be repeated.
Status CopyClosedShard(const NodeAccess& retained, opensearch::RestClient& live,
                       const ClosedShardOrder& order, control::v1::KeptIndex* result);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_KEPT_WRITES_CLOSED_CLOSED_SHARD_H_
