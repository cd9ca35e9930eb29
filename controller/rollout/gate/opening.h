// A rollout begins in a maintenance window of its cluster; what has stopped a member goes to its
// end, whatever the clock says.
#ifndef DROVER_CONTROLLER_ROLLOUT_GATE_OPENING_H_
#define DROVER_CONTROLLER_ROLLOUT_GATE_OPENING_H_

#include "controller/rollout/engine.h"
#include "controller/rollout/gate/stop_gate.h"

namespace drover::rollout {

// The plan's cluster file, with the version pin and the windows of the one that is applied now.
ClusterSpec WithCurrentSchedule(const Plan& plan, const World& world);

// The gate's rule until the first stop. Outside a window the rollout ends, or with
// `wait_for_window` begins to wait for the next one. It also ends if the version has been pinned.
RuleVerdict WindowIsOpen(const StopGate& gate);

// True while it waits. That can take days, so settings and snapshot policies are restored first.
bool AwaitsWindow(Engine& e);
// Meanwhile it reads the cluster file again every minute.
void OnWindowObserved(Engine& e, const World& world);

// An operator goes on with such a rollout all the same.
void PassWindows(Engine& e, const Asked& asked);

// Whether maintenance windows, if the cluster has any, apply to a resume.
bool ResumesOnlyInWindow(const Rollout& rollout);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_GATE_OPENING_H_
