// What a command knows when it runs in single-host mode.
#ifndef DROVER_CONTROLLER_CLI_LOCAL_MODE_H_
#define DROVER_CONTROLLER_CLI_LOCAL_MODE_H_

#include <string>

#include "common/base/local_state.h"
#include "controller/cli/local/hints.h"

namespace drover::cli::local {

struct Mode {
  LocalState state;
  mutable Hints hints;  // a command may add what it learns
  bool strategy_given = false;
  bool downtime_accepted = false;
  bool from_files = false;
  // Set once the controller runs: the registered cluster that the command is about, if any.
  std::string cluster = {};
  bool can_snapshot = false;
  std::string path = {};      // as it was typed in place of the cluster's name, if it was
  bool starts_nodes = false;  // an upgrade has found the project stopped
  bool asks_for_password = true, needs_login = true;  // see Needs
  bool is_unattended = false;                         // and no dry run
  std::string target = {};  // the absolute path, or else the cluster or selector that was typed
};

// The cluster that the argument `typed` means; `mode` may be null.
inline std::string ClusterNamed(const Mode* mode, const std::string& typed) {
  return mode != nullptr && !mode->path.empty() ? mode->cluster : typed;
}

}  // namespace drover::cli::local

#endif  // DROVER_CONTROLLER_CLI_LOCAL_MODE_H_
