// Earlier releases stored pauses, waits and losses as sentences. They are mapped to values on load.
#ifndef DROVER_CONTROLLER_STORE_CONVERT_EARLIER_RECORDS_H_
#define DROVER_CONTROLLER_STORE_CONVERT_EARLIER_RECORDS_H_

#include <string>
#include <vector>

#include "controller/rollout/rollout.h"
#include "drover/store/v1/rollout.pb.h"

namespace drover::store {

std::vector<rollout::Hold> HoldsFromReason(const rollout::Rollout& rollout, bool pause_asked);
rollout::WaitCondition ConditionFromText(const std::string& text);
// `writes` has the fields that have not changed since.
void MapEarlierWrites(const v1::RetainedWrites& stored, rollout::RetainedWrites* writes);

}  // namespace drover::store

#endif  // DROVER_CONTROLLER_STORE_CONVERT_EARLIER_RECORDS_H_
