// Decides what a closed cluster needs to equal the retained one. Pure.

#ifndef DROVER_CONTROLLER_JOBS_KEPT_WRITES_CLOSED_CLOSED_PLAN_H_
#define DROVER_CONTROLLER_JOBS_KEPT_WRITES_CLOSED_CLOSED_PLAN_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include <optional>
#include "controller/jobs/kept_writes/retained_cluster.h"

namespace drover::jobs {

struct LiveState {
  rollout::WriteMarks marks;
  std::set<opensearch::ShardOfIndex> started;
  ShardSizes sizes;
  std::map<std::string, IndexDefinition> indexes;
};

struct IndexWork {
  std::vector<ChangedShard> shards = {};
  std::string gap = {};      // why it cannot be copied
  bool is_whole = false;     // the live cluster has nothing of it to build on
  bool replaces = false;     // an index, a data stream or an alias has its name
  bool lacks_marks = false;  // it is the backup's, but every document has to be compared
  uint64_t documents = 0;    // at most so many are copied
};

struct ClosedPlan {
  // Those of clients whose documents or definition differ.
  std::map<std::string, IndexWork> indexes;
  std::set<std::string> replaced_streams;
};

ClosedPlan PlanClosedCopy(const rollout::WriteMarks& backup, const RetainedState& retained,
                          const LiveState& live);

// Whether a client has deleted the live index of that name, which the retained cluster lacks. That
// needs its tombstone, unless the retained cluster cannot have it any more.
bool WasDeleted(const std::string& name, const rollout::WriteMarks& backup,
                const RetainedState& retained);
// Whether it has never had an index of the backup, as when its nodes have started empty. Its
// cluster UUID does not say that, because a temporary node gets a new one.
bool IsOtherCluster(const rollout::WriteMarks& backup, const RetainedState& retained);
uint64_t DocumentsOf(const std::string& index, const LiveState& live);
// No value if a shard has no copy.
std::optional<uint64_t> DocumentsOf(const std::string& index, const RetainedState& retained);
// How many documents it had, if it has another number now.
std::optional<uint64_t> OtherCount(const std::string& index, const RetainedState& retained,
                                   const LiveState& live);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_KEPT_WRITES_CLOSED_CLOSED_PLAN_H_
