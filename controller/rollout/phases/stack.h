// Whether the stack around the nodes works: writes are accepted, Dashboards answers, and the
// services that ran before still run.
#ifndef DROVER_CONTROLLER_ROLLOUT_PHASES_STACK_H_
#define DROVER_CONTROLLER_ROLLOUT_PHASES_STACK_H_

#include <string>

#include "controller/rollout/engine.h"
#include "controller/rollout/flow.h"

namespace drover::rollout {

// Starts a service that has exited during the rollout, or waits for those that were started. After
// a wait, the caller observes again.
Flow ReviveServices(Engine& e, const World& world);
// The same for a service that a node depends on, before a repair or a rollback starts that node.
Flow StartDependencies(Engine& e, const World& world);
void OnServiceStarted(Engine& e, Outstanding action, const OperationEnd& end);
// The agent of `host` is gone, and the rollout does not wait for it to start a service.
void ForgetServiceStarts(Engine& e, const std::string& host);

// Records the problems, and adds to the outcome what was done or could not be checked.
void ReportStack(Engine& e, const World& world);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PHASES_STACK_H_
