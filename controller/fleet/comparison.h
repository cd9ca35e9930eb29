// The comparison of containers in the agent protocol.
#ifndef DROVER_CONTROLLER_FLEET_COMPARISON_H_
#define DROVER_CONTROLLER_FLEET_COMPARISON_H_

#include <string>
#include <vector>
#include "controller/model/operation.h"
#include "drover/agent/v1/gateway.pb.h"

namespace drover::fleet {

void AskForComparison(const std::vector<std::string>& services, agent::v1::InspectProject* query);

// Sets `differences` and `comparison` of `view`.
void ReadComparison(const agent::v1::Service& service, rollout::ServiceView* view);

}  // namespace drover::fleet

#endif  // DROVER_CONTROLLER_FLEET_COMPARISON_H_
