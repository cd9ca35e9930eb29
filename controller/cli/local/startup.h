// Gets a command a running local controller and agent.
#ifndef DROVER_CONTROLLER_CLI_LOCAL_STARTUP_H_
#define DROVER_CONTROLLER_CLI_LOCAL_STARTUP_H_

#include <memory>
#include <set>
#include <string>

#include "common/base/local_state.h"
#include "common/base/status.h"
#include "controller/cli/connection.h"
#include "controller/cli/environment.h"
#include "controller/cli/local/process.h"

namespace drover::cli::local {

// Creates the state directory if needed. The supervisor keeps running while the lock is held.
StatusOr<FileLock> RegisterClient(const LocalState& state);

// Starts the supervisor unless it runs. Returns once the agent is connected, and has had time to
// report the services of `projects`.
StatusOr<std::unique_ptr<Connection>> StartAndConnect(const Environment& env,
                                                      const LocalState& state,
                                                      const ProcessVariables& variables,
                                                      const std::set<std::string>& projects);

}  // namespace drover::cli::local

#endif  // DROVER_CONTROLLER_CLI_LOCAL_STARTUP_H_
