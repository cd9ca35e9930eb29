// Copies a rollback's retained writes into a cluster to which clients may have written since.

#ifndef DROVER_CONTROLLER_JOBS_KEPT_WRITES_MERGE_H_
#define DROVER_CONTROLLER_JOBS_KEPT_WRITES_MERGE_H_

#include <functional>
#include <string>

#include "controller/jobs/kept_writes/keep_plan.h"
#include "controller/jobs/kept_writes/retained_cluster.h"

namespace drover::jobs {

// Fails when a data node's disk is near `watermark`.
Status CheckDisks(opensearch::RestClient& live, const rollout::Watermark& watermark);

using MergeProgress = std::function<void(const std::string& index, uint64_t done, uint64_t total)>;

// `wait` sleeps, and an error of it ends the merge. It may be repeated at any point.
StatusOr<control::v1::KeepWritesResponse> MergeWrites(const KeepPlan& plan,
                                                      RetainedCluster& retained,
                                                      const std::function<Status(Millis)>& wait,
                                                      const MergeProgress& progress);

rollout::CopyResult ResultOfMerge(const rollout::CopyResult& before,
                                  const control::v1::KeepWritesResponse& ending);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_KEPT_WRITES_MERGE_H_
