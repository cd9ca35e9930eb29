// What is not right after a rollout: writes that are missing, and services that do not work.
#ifndef DROVER_CONTROLLER_API_CONVERT_PROBLEMS_H_
#define DROVER_CONTROLLER_API_CONVERT_PROBLEMS_H_

#include "controller/rollout/rollback/upgrade_history.h"
#include "drover/control/v1/rollout.pb.h"

namespace drover::api {

// `history` may be null.
void ProblemsToProto(const rollout::Rollout& rollout, const rollout::UpgradeHistory* history,
                     control::v1::Rollout* out);

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_CONVERT_PROBLEMS_H_
