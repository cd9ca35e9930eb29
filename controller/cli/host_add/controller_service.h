// The first start of a controller from the archive. The packages start theirs when installed.
#ifndef DROVER_CONTROLLER_CLI_HOST_ADD_CONTROLLER_SERVICE_H_
#define DROVER_CONTROLLER_CLI_HOST_ADD_CONTROLLER_SERVICE_H_

#include <string>

#include "common/base/status.h"
#include "controller/cli/context.h"
#include "controller/cli/environment.h"

namespace drover::cli::host_add {

// Whether `target` is this machine's controller, and that has never run. One that has run may have
// been stopped because the fleet has moved, so it is never started.
bool IsNewController(const Target& target);

struct ControllerStart {
  // A drop-in for the unit, if the controller needs the archive's libraries.
  std::string drop_in;
};

// Changes nothing. An error says what to install.
StatusOr<ControllerStart> PlanControllerStart(const Environment& env);

// Returns when the controller listens.
Status StartController(const ControllerStart& start);

}  // namespace drover::cli::host_add

#endif  // DROVER_CONTROLLER_CLI_HOST_ADD_CONTROLLER_SERVICE_H_
