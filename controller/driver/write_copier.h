// The copy of a rollback's writes, as the driver sees it. jobs/kept_writes implements it.

#ifndef DROVER_CONTROLLER_DRIVER_WRITE_COPIER_H_
#define DROVER_CONTROLLER_DRIVER_WRITE_COPIER_H_

#include <functional>

#include "controller/rollout/action.h"
#include "controller/rollout/event.h"
#include "controller/rollout/writes/planned_copy.h"

namespace drover::driver {

// Thread safe.
class WriteCopier {
 public:
  using Report = std::function<void(rollout::EventBody)>;

  virtual ~WriteCopier() = default;

  // Changes nothing. `world` is what the plan was made from.
  virtual rollout::CopyPreview Preview(const rollout::Plan& plan, const rollout::World& world) = 0;
  // Does not block. It replaces an earlier order of that rollback.
  virtual void Copy(const rollout::Rollout& rollback, const rollout::ActionId& id,
                    rollout::CopyStage stage, Report report) = 0;
};

}  // namespace drover::driver

#endif  // DROVER_CONTROLLER_DRIVER_WRITE_COPIER_H_
