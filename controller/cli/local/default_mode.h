// Whether a command without --local or a path means single-host mode.
#ifndef DROVER_CONTROLLER_CLI_LOCAL_DEFAULT_MODE_H_
#define DROVER_CONTROLLER_CLI_LOCAL_DEFAULT_MODE_H_

#include "controller/cli/environment.h"
#include "controller/cli/options.h"

namespace drover::cli::local {

// True if nothing selects a controller, and this host neither runs one nor is set to start one.
bool HasNoController(const Environment& env, const GlobalOptions& options = {});

// Also, single-host mode has been used here, and the host has not joined a fleet since.
bool IsSingleHost(const Environment& env, const GlobalOptions& options);

}  // namespace drover::cli::local

#endif  // DROVER_CONTROLLER_CLI_LOCAL_DEFAULT_MODE_H_
