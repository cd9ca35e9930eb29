// What `drover rollback --keep-writes` would do, before or after the rollback. See
// docs/adr/2027-01-04-writes-are-copied-after-the-rollback.md.
#ifndef DROVER_CONTROLLER_JOBS_KEPT_WRITES_KEEP_PLAN_H_
#define DROVER_CONTROLLER_JOBS_KEPT_WRITES_KEEP_PLAN_H_

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "controller/jobs/kept_writes/retained_node.h"
#include "drover/control/v1/index.pb.h"

namespace drover::jobs {

// The event that ends a run. Its fields say what a later run leaves alone.
inline constexpr char kWritesKeptEvent[] = "writes.kept";

struct KeepPlan {
  std::string cluster;
  control::v1::KeepWritesResponse shown;
  // The rest is set only if there is something to copy now.
  std::shared_ptr<opensearch::RestClient> live = {};
  rollout::Version version = {};
  rollout::Watermark watermark = {};
  rollout::WriteMarks marks = {}, restored = {};
  std::vector<RetainedSource> sources = {};
  std::set<std::string> finished = {};  // the indexes that an earlier run has kept whole
};

// Changes nothing. FAILED_PRECONDITION says why no write can be kept.
StatusOr<KeepPlan> PlanKeepWrites(const Parts& parts, const std::string& cluster);

// For the plan of an upgrade. Empty unless the latest rollback has writes left to keep.
std::string NoteOnUnkeptWrites(store::RolloutStore& store, const std::string& cluster);

// The indexes of clients in which more documents may have been deleted since the rollback than
// `own_deletions` has. A restart resets the counters, so each index that has had one is among them.
StatusOr<std::set<std::string>> IndexesWithDeletions(
    opensearch::RestClient& live, const rollout::WriteMarks& backup,
    const std::map<std::string, uint64_t>& own_deletions);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_KEPT_WRITES_KEEP_PLAN_H_
