// What a plan or a rollout of the control API does.
#ifndef DROVER_CONTROLLER_CLI_ROLLOUT_TYPE_H_
#define DROVER_CONTROLLER_CLI_ROLLOUT_TYPE_H_

#include "common/base/rollout_type.h"
#include "controller/cli/control.h"

namespace drover::cli {

RolloutType TypeOf(const v1::Plan& plan);
RolloutType TypeOf(const v1::Rollout& rollout);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_ROLLOUT_TYPE_H_
