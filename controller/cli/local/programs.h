// Finds the controller and the agent, and decides which environment they get.
#ifndef DROVER_CONTROLLER_CLI_LOCAL_PROGRAMS_H_
#define DROVER_CONTROLLER_CLI_LOCAL_PROGRAMS_H_

#include <string>

#include "common/base/local_state.h"
#include "common/base/status.h"
#include "controller/cli/environment.h"
#include "controller/cli/local/process.h"

namespace drover::cli::local {

// The path of an executable in the directories of `search_path`; empty if there is none.
std::string FindInPath(const std::string& name, const std::string& search_path);

// Searches next to this program, then in PATH. NOT_FOUND says what to install.
StatusOr<std::string> FindProgram(const Environment& env, const std::string& name);

// The command that runs the controller: with the system's libraries if they work, otherwise with
// those in the archive.
StatusOr<Arguments> ControllerCommand(const Environment& env);

// A fixed set of variables, so that the result does not depend on the shell that starts the agent.
// If this shell has none, DOCKER_HOST is taken from the previous run, and DOCKER_CONFIG from an
// open rollout. Fails if DOCKER_HOST names another Engine than the one that `state` belongs to.
StatusOr<ProcessVariables> ChildVariables(const Environment& env, const LocalState& state);

// The variables that choose the agent's Engine and policy. SaveVariables returns whether they have
// changed.
StatusOr<bool> SaveVariables(const LocalState& state, const ProcessVariables& variables);
ProcessVariables SavedVariables(const LocalState& state);

// Keeps the saved DOCKER_CONFIG from when a rollout opens until none is open. Docker runs the
// plugins in that directory, so it must not outlast the work of the user who owns it.
void TrackDockerConfig(const LocalState& state, bool rollout_open);

// Says whose Docker configuration `variables` name; empty if it is root's, or this shell's choice.
std::string DescribeDockerConfig(const Environment& env, const ProcessVariables& variables);

}  // namespace drover::cli::local

#endif  // DROVER_CONTROLLER_CLI_LOCAL_PROGRAMS_H_
