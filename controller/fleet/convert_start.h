// Converts the operations that check a start, or undo one that has failed.
#ifndef DROVER_CONTROLLER_FLEET_CONVERT_START_H_
#define DROVER_CONTROLLER_FLEET_CONVERT_START_H_

#include "controller/model/operation.h"
#include "drover/agent/v1/host.pb.h"
#include "drover/agent/v1/operation.pb.h"

namespace drover::fleet {

void Fill(const rollout::TrialStart& verb, agent::v1::Verb* out);
void Fill(const rollout::CompareVolume& verb, agent::v1::Verb* out);
void Fill(const rollout::RestoreContainer& verb, agent::v1::Verb* out);
void Fill(const rollout::AwaitAnswer& verb, agent::v1::Verb* out);

void ApplyStartResult(const agent::v1::OperationEnd& end, rollout::OperationEnd* out);
health::NodeRun ToNodeRun(const agent::v1::NodeRun& run);
std::vector<rollout::PathFault> ToPathFaults(
    const google::protobuf::RepeatedPtrField<agent::v1::PathFault>& faults);
health::DashboardsRun ToDashboardsRun(const agent::v1::DashboardsRun& run);
std::shared_ptr<const rollout::NodeFacts> ToNodeFacts(const agent::v1::NodeFacts& facts);

}  // namespace drover::fleet

#endif  // DROVER_CONTROLLER_FLEET_CONVERT_START_H_
