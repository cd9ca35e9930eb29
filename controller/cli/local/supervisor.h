// The background process of single-host mode. It runs a controller and an agent, restarts them if
// they exit, and stops them once no command has run and no rollout has been open for a minute.
#ifndef DROVER_CONTROLLER_CLI_LOCAL_SUPERVISOR_H_
#define DROVER_CONTROLLER_CLI_LOCAL_SUPERVISOR_H_

#include <string>

#include "common/base/local_state.h"
#include "controller/cli/environment.h"
#include "controller/cli/exit_code.h"

namespace drover::cli::local {

// The hidden command that runs Supervise. Its caller passes it the lock on kSupervisorLock. Its
// argument only shows the state directory in the process list.
inline constexpr char kSuperviseCommand[] = "__supervise";
inline constexpr char kSupervisorLock[] = "supervisor.lock";
// Says why a program keeps failing to start.
inline constexpr char kFailureFile[] = "failure";

LocalState StateOf(const Environment& env);

// The identity file that exists if this host belongs to a fleet.
std::string FleetIdentityPath(const Environment& env);

// Stops the agent if it runs; the supervisor starts it again.
void RestartAgent(const LocalState& state);

// Stops the supervisor, the agent and the controller, and waits for that.
void StopPrograms(const LocalState& state);

// The programs outlive a supervisor that is killed, and the next one takes them over.
Exit Supervise(Environment& env);

}  // namespace drover::cli::local

#endif  // DROVER_CONTROLLER_CLI_LOCAL_SUPERVISOR_H_
