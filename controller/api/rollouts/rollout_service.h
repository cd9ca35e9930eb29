#ifndef DROVER_CONTROLLER_API_ROLLOUTS_ROLLOUT_SERVICE_H_
#define DROVER_CONTROLLER_API_ROLLOUTS_ROLLOUT_SERVICE_H_

#include "controller/api/convert/convert.h"
#include "controller/api/server/service.h"
#include "controller/jobs/parts.h"
#include "drover/control/v1/rollout.pb.h"

namespace drover::api {

class RolloutService final : public Service {
 public:
  explicit RolloutService(const jobs::Parts& parts) : parts_(parts) {}

  Handler FindRoute();
  Handler CreatePlan();
  Handler GetPlan();
  Handler StartRollout();
  Handler GetRollout();
  Handler ListRollouts();
  Handler WatchRollout();
  Handler PauseRollout();
  Handler ResumeRollout();
  Handler AbortRollout();
  Handler WaiveUndo();
  Handler CloseRollout();
  Handler ApproveRollout();
  Handler DenyRollout();
  Handler RollBackRollout();
  Handler WaiveCheck();

 private:
  const jobs::Parts& parts_;
};

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_ROLLOUTS_ROLLOUT_SERVICE_H_
