// What a command would cost, as a clause that follows "It". Empty if it costs nothing.
#ifndef DROVER_CONTROLLER_API_ADVICE_COSTS_H_
#define DROVER_CONTROLLER_API_ADVICE_COSTS_H_

#include <string>

#include "controller/rollout/rollback/choice.h"
#include "controller/rollout/rollout.h"

namespace drover::api {

inline constexpr char kMayFailAgain[] = "may fail again unless the cause is fixed";

std::string CostOfRetry(const rollout::Rollout& rollout);
std::string CostOfAbort(const rollout::Rollout& rollout);
std::string CostOfRollback(const rollout::Rollout& upgrade, rollout::RollbackMethod method);
std::string CostOfRevert(const rollout::Rollout& rollback);

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_ADVICE_COSTS_H_
