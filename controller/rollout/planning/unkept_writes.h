// Writes that exist only in the retained data of a rollback, until they are kept or given up.
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_UNKEPT_WRITES_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_UNKEPT_WRITES_H_

#include <string>
#include <vector>

namespace drover::rollout {

struct UnkeptWrites {
  std::string rollback;
  std::vector<std::string> problems = {};  // of the last copy
  bool is_latest = false;                  // no upgrade or other rollback has come since
  bool can_copy = false;
  bool is_open = false;  // the rollback, which copies them if it continues
};

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_UNKEPT_WRITES_H_
