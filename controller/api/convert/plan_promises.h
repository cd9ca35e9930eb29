// What a plan guarantees, in words.
#ifndef DROVER_CONTROLLER_API_CONVERT_PLAN_PROMISES_H_
#define DROVER_CONTROLLER_API_CONVERT_PLAN_PROMISES_H_

#include "controller/api/convert/convert.h"

namespace drover::api {

// The most nodes that are down together.
int LargestBatch(const rollout::Plan& plan);
void PromisesToProto(const rollout::Plan& plan, pb::Plan* out);

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_CONVERT_PLAN_PROMISES_H_
