// The screens of `drover repair`.
#ifndef DROVER_CONTROLLER_CLI_RENDER_REPAIR_H_
#define DROVER_CONTROLLER_CLI_RENDER_REPAIR_H_

#include "controller/cli/control.h"
#include "controller/cli/render/line.h"
#include "controller/cli/render/text.h"

namespace drover::cli {

using AdviceList = google::protobuf::RepeatedPtrField<v1::Advice>;

// The nodes that are down, or else what is wrong with the cluster.
Lines RenderDiagnosis(const v1::PlanRepairResponse& response, const View& view);
// The trials, and the plan or the advice.
Lines RenderRepair(const v1::PlanRepairResponse& response, const View& view);
Lines RenderAdvice(const AdviceList& advice, const View& view);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_RENDER_REPAIR_H_
