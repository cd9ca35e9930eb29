// Plans as stored messages and back.
#ifndef DROVER_CONTROLLER_STORE_CONVERT_CONVERT_PLAN_H_
#define DROVER_CONTROLLER_STORE_CONVERT_CONVERT_PLAN_H_

#include "controller/rollout/planning/plan.h"
#include "controller/store/convert/convert_enums.h"
#include "drover/store/v1/plan.pb.h"

namespace drover::store {

// `out` must be empty (new or cleared).
void ToProto(const rollout::Plan& plan, v1::Plan* out);
void ToProto(const rollout::PlanRequest& request, v1::PlanRequest* out);
void ToProto(const rollout::CheckResult& check, v1::CheckResult* out);
void ToProto(const rollout::Inventory& inventory, v1::Inventory* out);

rollout::Plan FromProto(const v1::Plan& stored, DecodeErrors* errors);
rollout::PlanRequest FromProto(const v1::PlanRequest& stored, DecodeErrors* errors);
rollout::CheckResult FromProto(const v1::CheckResult& stored, DecodeErrors* errors);
rollout::Inventory FromProto(const v1::Inventory& stored);

}  // namespace drover::store

#endif  // DROVER_CONTROLLER_STORE_CONVERT_CONVERT_PLAN_H_
