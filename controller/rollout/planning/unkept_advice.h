// What `status` and `repair` say about writes that a rollback has not kept.
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_UNKEPT_ADVICE_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_UNKEPT_ADVICE_H_

#include <string>

#include "common/base/printed_commands.h"
#include "controller/rollout/planning/unkept_writes.h"

namespace drover::rollout {

// The cluster is its subject.
inline std::string DescribeLack(const UnkeptWrites& writes) {
  return "lacks writes that are only in the retained data of rollback " + writes.rollback;
}

// It copies them, or says which they are.
inline std::string CommandFor(const UnkeptWrites& writes, const std::string& cluster) {
  return writes.can_copy ? printed::KeepWrites(cluster) : "drover rollout show " + writes.rollback;
}

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_UNKEPT_ADVICE_H_
