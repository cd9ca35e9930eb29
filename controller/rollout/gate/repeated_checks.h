// The part of the stop gate that runs preflight checks again, because clients and owners change the
// cluster during a rollout.
#ifndef DROVER_CONTROLLER_ROLLOUT_GATE_REPEATED_CHECKS_H_
#define DROVER_CONTROLLER_ROLLOUT_GATE_REPEATED_CHECKS_H_

#include "controller/rollout/engine.h"

namespace drover::rollout {

// Waits while a check with Repeat::kEachStop blocks for something that no waiver covers, or while
// somebody else has changed a setting that the rollout would overwrite.
RuleVerdict ChecksStillPass(const StopGate& gate);

// The same for the checks of shard copies alone; empty if they pass.
std::string WhyCopiesWouldBeLost(const StopGate& gate);

// A node is about to stop: records the tasks that run now, for the outcome.
void RecordInterruptedTasks(Engine& e, const ClusterObservation& cluster);

// Follows the remedy of a check that blocks an open rollout.
std::string HowToWaive(const Plan& plan, const std::string& check);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_GATE_REPEATED_CHECKS_H_
