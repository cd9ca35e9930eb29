// Copies a rollback's retained writes into a cluster to which clients may have written since.

#ifndef DROVER_CONTROLLER_JOBS_KEPT_WRITES_MERGE_H_
#define DROVER_CONTROLLER_JOBS_KEPT_WRITES_MERGE_H_

#include "controller/jobs/kept_writes/copy_run.h"

namespace drover::jobs {

// It may be repeated at any point. An index whose loss it does not look at keeps that loss.
StatusOr<control::v1::KeepWritesResponse> MergeWrites(const CopyJob& job);

rollout::CopyResult ResultOfMerge(const rollout::CopyResult& before,
                                  const control::v1::KeepWritesResponse& ending);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_KEPT_WRITES_MERGE_H_
