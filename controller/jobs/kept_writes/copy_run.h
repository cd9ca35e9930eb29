// What the closed copy and the merge share: the loop over the shards, and the pace.

#ifndef DROVER_CONTROLLER_JOBS_KEPT_WRITES_COPY_RUN_H_
#define DROVER_CONTROLLER_JOBS_KEPT_WRITES_COPY_RUN_H_

#include <chrono>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "controller/jobs/kept_writes/keep_plan.h"
#include "controller/jobs/kept_writes/not_kept.h"
#include "controller/jobs/kept_writes/retained_cluster.h"

namespace drover::jobs {

// Sleeps, and an error of it ends the copy. A call without a delay says that a step is done.
using CopyWait = std::function<Status(Millis delay)>;

// Fails once no step was done for rollout::kLongestCopyStall. Several threads may call it.
CopyWait WithStallLimit(CopyWait wait, std::function<std::chrono::steady_clock::time_point()> now =
                                           std::chrono::steady_clock::now);

struct CopyJob {
  const KeepPlan& plan;
  RetainedCluster& retained;
  CopyWait wait;
  std::function<void(const std::string& index, uint64_t done, uint64_t total)> progress;
};

using ShardsToCopy = std::vector<std::pair<std::string, ChangedShard>>;  // with their indexes

// While it exists, the live cluster's busy answers are repeated.
class CopyRun {
 public:
  explicit CopyRun(const CopyJob& job);
  CopyRun(const CopyRun&) = delete;
  CopyRun& operator=(const CopyRun&) = delete;
  ~CopyRun();

  // Before each write, as a CopyWait. It also fails when a disk is near its high watermark.
  Status GoOn(Millis delay);
  // Node by node, because a host may have to start another one for each. `copy` gets an error in
  // place of the access if only that index cannot be read.
  Status ForEachShard(ShardsToCopy shards,
                      const std::function<Status(const std::string& index, const ChangedShard&,
                                                 const StatusOr<NodeAccess>&)>& copy);
  // The same with a thread for each host. Each has its own `results` and `go_on` until all have
  // ended.
  using HostStep = std::function<Status(const std::string& index, const ChangedShard&,
                                        const StatusOr<NodeAccess>&, KeptIndexes* results,
                                        const CopyWait& go_on)>;
  Status ForEachShardByHost(const ShardsToCopy& shards, const HostStep& copy);
  // Whether that error concerns more than one index.
  [[nodiscard]] bool IsEndedBy(const Status& error) const;
  // The same, with a code that says whether it may pass.
  [[nodiscard]] Status Explain(const Status& error) const;

  KeptIndexes results;
  uint64_t total = 0;  // documents

 private:
  Status Wait(Millis delay);
  // Returns the first error that it was given.
  Status Stop(const Status& error);

  const CopyJob& job_;
  mutable std::mutex mutex_;                      // for the members below
  std::map<std::string, uint64_t> done_by_host_;  // documents that are not in `results` yet
  std::string index_;
  std::chrono::steady_clock::time_point next_check_;
  Status stop_;
};

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_KEPT_WRITES_COPY_RUN_H_
