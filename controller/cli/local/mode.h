// What a command knows when it runs in single-host mode.
#ifndef DROVER_CONTROLLER_CLI_LOCAL_MODE_H_
#define DROVER_CONTROLLER_CLI_LOCAL_MODE_H_

#include <string>

#include "common/base/local_state.h"
#include "controller/cli/local/hints.h"

namespace drover::cli::local {

struct Mode {
  LocalState state;
  Hints hints;
  bool strategy_given = false;
  bool downtime_accepted = false;
  bool from_files = false;
  // Set once the controller runs: the registered cluster that the command is about, if any.
  std::string cluster = {};
  bool can_snapshot = false;
};

}  // namespace drover::cli::local

#endif  // DROVER_CONTROLLER_CLI_LOCAL_MODE_H_
