// What a copy of the writes would do: that of a rollback, or a merge after one.

#ifndef DROVER_CONTROLLER_JOBS_KEPT_WRITES_KEEP_PLAN_H_
#define DROVER_CONTROLLER_JOBS_KEPT_WRITES_KEEP_PLAN_H_

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "controller/jobs/kept_writes/retained_node.h"
#include "controller/rollout/writes/planned_copy.h"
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
  rollout::PendingCleanup cleanup = {};  // the rollback's
  std::vector<RetainedSource> sources = {};

  [[nodiscard]] bool HasFinished(const std::string& index) const {
    return std::ranges::count(writes.copy().finished, index) > 0;
  }
};

// Changes nothing. FAILED_PRECONDITION says why no write can be kept.
StatusOr<KeepPlan> PlanKeepWrites(const Parts& parts, const std::string& cluster);

// Before a rollback that keeps the writes.
rollout::CopyPreview PreviewCopy(const Parts& parts, const rollout::Plan& plan,
                                 const rollout::World& world);

// Nothing can be copied without them.
Status CheckMarks(const rollout::WriteMarks& backup);
// The same, unless the rollback is going to read them.
Status CheckPlannedMarks(const rollout::Plan& rollback);
// Whether that comes first. A copy changes them, so the rollback has to store them before it.
bool MustReadMarks(const rollout::Rollout& rollback, rollout::CopyStage stage);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_KEPT_WRITES_KEEP_PLAN_H_
