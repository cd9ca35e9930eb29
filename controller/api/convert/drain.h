// How a rollout that drains a host is shown.
#ifndef DROVER_CONTROLLER_API_CONVERT_DRAIN_H_
#define DROVER_CONTROLLER_API_CONVERT_DRAIN_H_

#include <string>
#include <vector>

#include "controller/api/convert/convert.h"

namespace drover::api {

// Does nothing for any other rollout.
void DrainToProto(const rollout::Rollout& rollout, pb::Rollout* out);

// The sentences that the plan of a drain ends with.
std::vector<std::string> DrainPromises(const rollout::Plan& plan);

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_CONVERT_DRAIN_H_
