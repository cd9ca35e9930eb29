// The part of the stop gate that protects reindex, update by query and delete by query.
#ifndef DROVER_CONTROLLER_ROLLOUT_GATE_RUNNING_TASKS_H_
#define DROVER_CONTROLLER_ROLLOUT_GATE_RUNNING_TASKS_H_

#include "controller/rollout/engine.h"

namespace drover::rollout {

// Closed while such a task runs anywhere in the cluster, unless P42 was waived.
GateVerdict TasksAllowStop(const Engine& e, const ClusterObservation& cluster);

// A node is about to stop: records the tasks that run now, for the outcome.
void RecordInterruptedTasks(Engine& e, const ClusterObservation& cluster);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_GATE_RUNNING_TASKS_H_
