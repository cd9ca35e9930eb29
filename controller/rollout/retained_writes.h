// Of a rollback: the writes since the backup, which it has left in the retained data.
#ifndef DROVER_CONTROLLER_ROLLOUT_RETAINED_WRITES_H_
#define DROVER_CONTROLLER_ROLLOUT_RETAINED_WRITES_H_

#include <string>
#include <vector>

#include "controller/rollout/planning/inventory.h"

namespace drover::rollout {

// The numbers are stored. The first is also that of every rollout without such writes.
enum class WritesState { kUnrecorded, kWaiting, kKept, kGivenUp };  // NOLINT(performance-enum-size)

struct CopyResult {
  std::vector<std::string> finished = {};  // the indexes that are kept whole
  std::vector<std::string> problems = {};  // why each of the others is not
  bool is_final = false;                   // another copy would keep no more
};

struct RetainedWrites {
  WriteMarks restored = {};  // of the cluster at the rollback's end
  WritesState state = WritesState::kUnrecorded;
  CopyResult copy = {};  // the last that has ended
};

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_RETAINED_WRITES_H_
