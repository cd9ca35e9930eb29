// Of a rollback: the writes since the backup, which it has left in the retained data.
#ifndef DROVER_CONTROLLER_ROLLOUT_RETAINED_WRITES_H_
#define DROVER_CONTROLLER_ROLLOUT_RETAINED_WRITES_H_

#include <string>
#include <vector>

#include <cstdint>
#include "controller/rollout/planning/inventory.h"

namespace drover::rollout {

// The numbers are stored. The first is also that of every rollout without such writes.
enum class WritesState { kUnrecorded, kWaiting, kKept, kGivenUp };  // NOLINT(performance-enum-size)

// How far a rollback is with its closed start. The numbers are stored.
enum class Closing {  // NOLINT(performance-enum-size)
  kNone,
  kFilling,  // the nodes start closed, and get the snapshot and the writes
  kFilled,
  kOpening  // they start open from here on
};

struct CopyResult {
  std::vector<std::string> finished = {};    // the indexes that are kept whole
  std::vector<std::string> problems = {};    // what is not, and why
  bool is_final = false;                     // another copy would keep no more
  std::vector<std::string> deferred = {};    // indexes that get their documents after the opening
  std::vector<std::string> of_plugins = {};  // changed indexes that belong to their version
  uint64_t copied = 0, deleted = 0;          // documents
};

struct RetainedWrites {
  WriteMarks restored = {};  // of the cluster before its opening, or else at the rollback's end
  WritesState state = WritesState::kUnrecorded;
  CopyResult copy = {};  // the last that has ended
  Closing closing = Closing::kNone;
  bool was_opened = false;  // by somebody else, so clients may have written
  bool is_exact = false;    // no client had written when `restored` was read
  bool needs_open_copy = false;
  // Of the restored volume backups before the first copy, if the plan has no marks.
  WriteMarks backup = {};
};

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_RETAINED_WRITES_H_
