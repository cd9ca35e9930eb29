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

// Stops the background programs if their protocol number is too low and others are installed, so
// that StartAndConnect starts those. Open rollouts then go on. Fails while another command runs,
// because its job would end. Call it before RegisterClient.
Status StopOlderPrograms(const Environment& env, const LocalState& state);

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
