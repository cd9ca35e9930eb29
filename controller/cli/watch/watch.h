// Follows a rollout until it ends, pauses, or the operator has seen enough.
#ifndef DROVER_CONTROLLER_CLI_WATCH_WATCH_H_
#define DROVER_CONTROLLER_CLI_WATCH_WATCH_H_

#include <cstdint>
#include <functional>
#include <string>

#include "controller/cli/session.h"

namespace drover::cli {

struct WatchOptions {
  // The whole id.
  std::string id;
  // Events up to this one have been seen.
  uint64_t since = 0;
  // The short progress reads the events up to this one for their times, and omits their finished
  // steps.
  uint64_t attached_at = 0;
  // Goes on while the rollout is paused instead of ending with exit code 5.
  bool through_pauses = false;
  // The command goes on afterwards, so the ending offers no next step.
  bool is_preliminary = false;
  // With -o json or yaml.
  bool prints_result = true;
  // If set, it is called in place of the ending when the rollout was refused for lack of a login,
  // and the command has got one. It gives the result.
  std::function<Exit()> with_login = nullptr;
};

// The exit code says how the rollout stands. Ctrl-C and --timeout end the watch with kWatchEnded,
// and say how to look again; nothing stops.
Exit Watch(Session& session, const WatchOptions& options);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_WATCH_WATCH_H_
