// Makes a cluster that no client can reach equal to the retained one. See
// docs/adr/2027-01-05-the-older-version-starts-closed.md.

#ifndef DROVER_CONTROLLER_JOBS_KEPT_WRITES_CLOSED_COPY_H_
#define DROVER_CONTROLLER_JOBS_KEPT_WRITES_CLOSED_COPY_H_

#include <functional>

#include "controller/jobs/kept_writes/retained_cluster.h"
#include "controller/rollout/retained_writes.h"

namespace drover::jobs {

struct ClosedCopyOrder {
  RetainedCluster& retained;
  opensearch::RestClient& live;
  const rollout::WriteMarks& backup;
  rollout::Version version;  // of `live`
  // Is called before each write, also to wait for `delay`. An error ends the copy.
  std::function<Status(Millis delay, uint64_t done, uint64_t total)> go_on;
  bool checks_marks = false;  // see ClosedShardOrder
};

// It may be repeated at any point. An error says why it has broken off; `copy` then has the rest.
Status CopyWhileClosed(const ClosedCopyOrder& order, rollout::CopyResult* copy);
// After the opening: fills the indexes that the call above has deferred, and adds to its result.
Status CopyDeferred(const ClosedCopyOrder& order, rollout::CopyResult* copy);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_KEPT_WRITES_CLOSED_COPY_H_
