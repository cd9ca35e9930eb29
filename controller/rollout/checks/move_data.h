// The commands with which an operator moves a node's data to a named volume.
#ifndef DROVER_CONTROLLER_ROLLOUT_CHECKS_MOVE_DATA_H_
#define DROVER_CONTROLLER_ROLLOUT_CHECKS_MOVE_DATA_H_

#include <string>
#include <vector>

#include "controller/rollout/planning/match.h"

namespace drover::rollout {

struct DataToMove {
  const Match* match = nullptr;  // has a container
  std::string path;              // a directory in it
};

// A remedy for the first of `data`, which is not empty, and for the others that one Compose command
// recreates with it: sentences, an empty line and a script for a POSIX shell. If no script would be
// safe, it says what to do first.
std::string HowToMove(const std::vector<DataToMove>& data);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_CHECKS_MOVE_DATA_H_
