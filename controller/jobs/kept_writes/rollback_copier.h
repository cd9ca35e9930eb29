// Performs a rollback's CopyWrites actions, each rollback's on a thread of its own.

#ifndef DROVER_CONTROLLER_JOBS_KEPT_WRITES_ROLLBACK_COPIER_H_
#define DROVER_CONTROLLER_JOBS_KEPT_WRITES_ROLLBACK_COPIER_H_

#include <map>
#include <memory>
#include <mutex>

#include "controller/driver/write_copier.h"
#include "controller/jobs/parts.h"

namespace drover::jobs {

class RollbackCopier final : public driver::WriteCopier {
 public:
  explicit RollbackCopier(Parts parts);
  RollbackCopier(const RollbackCopier&) = delete;
  RollbackCopier& operator=(const RollbackCopier&) = delete;
  ~RollbackCopier() override;

  rollout::CopyPreview Preview(const rollout::Plan& plan, const rollout::World& world) override;
  void Copy(const rollout::Rollout& rollback, const rollout::ActionId& id, rollout::CopyStage stage,
            Report report) override;
  // Removes the temporary nodes, and reports nothing any more. The next controller repeats the
  // copy.
  void Stop();

 private:
  class Session;

  const Parts parts_;
  std::mutex mutex_;
  bool is_stopped_ = false;                                 // guarded by mutex_
  std::map<RolloutId, std::unique_ptr<Session>> sessions_;  // likewise
};

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_KEPT_WRITES_ROLLBACK_COPIER_H_
