// Earlier releases stored pauses and waits as sentences. They are mapped to values on load.
#ifndef DROVER_CONTROLLER_STORE_CONVERT_EARLIER_RECORDS_H_
#define DROVER_CONTROLLER_STORE_CONVERT_EARLIER_RECORDS_H_

#include <string>
#include <vector>

#include "controller/rollout/rollout.h"

namespace drover::store {

std::vector<rollout::Hold> HoldsFromReason(const rollout::Rollout& rollout, bool pause_asked);
rollout::WaitCondition ConditionFromText(const std::string& text);

}  // namespace drover::store

#endif  // DROVER_CONTROLLER_STORE_CONVERT_EARLIER_RECORDS_H_
