// Copies the writes of a rollback's retained data into the restored cluster.
#ifndef DROVER_CONTROLLER_JOBS_KEPT_WRITES_KEEP_RUN_H_
#define DROVER_CONTROLLER_JOBS_KEPT_WRITES_KEEP_RUN_H_

#include <functional>
#include <memory>
#include <string>

#include "controller/jobs/kept_writes/keep_plan.h"
#include "controller/jobs/source.h"

namespace drover::jobs {

// It works on a thread of its own until its stream is closed. `later` has Find called again, and
// returns false if the controller is stopping. Without `lock`, it only shows the plan.
std::unique_ptr<Source<control::v1::KeepWritesResponse>> StartKeepingWrites(
    const Parts& parts, KeepPlan plan, std::string by, std::unique_ptr<driver::ClusterLock> lock,
    std::function<bool(Millis)> later);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_KEPT_WRITES_KEEP_RUN_H_
