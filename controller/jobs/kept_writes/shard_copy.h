// Repeats in the restored cluster what one retained shard has had since the backup.
#ifndef DROVER_CONTROLLER_JOBS_KEPT_WRITES_SHARD_COPY_H_
#define DROVER_CONTROLLER_JOBS_KEPT_WRITES_SHARD_COPY_H_

#include <functional>

#include "controller/jobs/kept_writes/document_origin.h"
#include "controller/jobs/kept_writes/shard_reader.h"
#include "drover/control/v1/index.pb.h"

namespace drover::jobs {

struct ShardCopyOrder {
  IndexDefinition index;
  TargetIndex target;
  size_t shard = 0;
  ShardMarks marks;
  // Is called before each write, also to wait for `delay`. An error ends the copy.
  std::function<Status(Millis delay)> go_on;
  uint64_t* copied_before = nullptr;  // if set, it counts the documents of an earlier call
};

// Adds to the counts of `result`, also if it fails. It may be repeated at any point. It changes or
// deletes only documents of Origin::kBackup.
Status CopyShard(const NodeAccess& retained, std::shared_ptr<opensearch::RestClient> live,
                 const ShardCopyOrder& order, control::v1::KeptIndex* result);

// Reads the next page while `write` has one. Returns the number of documents in the range.
StatusOr<uint64_t> ForEachPage(const NodeAccess& retained, ShardRange range,
                               const std::function<Status(opensearch::Documents)>& write,
                               control::v1::KeptIndex* result);

// The documents that were created or updated after the mark.
StatusOr<uint64_t> CountChanged(opensearch::RestClient& retained, const std::string& index,
                                size_t shard, uint64_t mark);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_KEPT_WRITES_SHARD_COPY_H_
