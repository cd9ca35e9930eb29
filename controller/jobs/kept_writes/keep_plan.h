// What `drover rollback --keep-writes` would do, before or after the rollback. See
// docs/adr/2027-01-04-writes-are-copied-after-the-rollback.md.
#ifndef DROVER_CONTROLLER_JOBS_KEPT_WRITES_KEEP_PLAN_H_
#define DROVER_CONTROLLER_JOBS_KEPT_WRITES_KEEP_PLAN_H_

#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "controller/jobs/kept_writes/retained_node.h"
#include "drover/control/v1/index.pb.h"

namespace drover::jobs {

struct KeepPlan {
  std::string cluster;
  control::v1::KeepWritesResponse shown;
  // The rest is set only if there is something to copy now.
  std::shared_ptr<opensearch::RestClient> live = {};
  rollout::Version version = {};
  rollout::Watermark watermark = {};
  rollout::WriteMarks marks = {};
  rollout::RetainedWrites writes = {};
  std::vector<RetainedSource> sources = {};

  [[nodiscard]] bool HasFinished(const std::string& index) const {
    return std::ranges::count(writes.copy.finished, index) > 0;
  }
};

// Changes nothing. FAILED_PRECONDITION says why no write can be kept.
StatusOr<KeepPlan> PlanKeepWrites(const Parts& parts, const std::string& cluster);

// The indexes of clients in which more documents may have been deleted since the rollback than
// `own_deletions` has. A restart resets the counters, so each index that has had one is among them.
StatusOr<std::set<std::string>> IndexesWithDeletions(
    opensearch::RestClient& live, const rollout::WriteMarks& backup,
    const std::map<std::string, uint64_t>& own_deletions);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_KEPT_WRITES_KEEP_PLAN_H_
