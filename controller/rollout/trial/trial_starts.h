// Before a node stops, its next container is started beside it. See
// docs/adr/2026-12-27-trial-starts.md.
#ifndef DROVER_CONTROLLER_ROLLOUT_TRIAL_TRIAL_STARTS_H_
#define DROVER_CONTROLLER_ROLLOUT_TRIAL_TRIAL_STARTS_H_

#include "controller/rollout/engine.h"
#include "controller/rollout/flow.h"

namespace drover::rollout {

// Orders the trials of all nodes whose image is there.
void StartTrials(Engine& e);
// The same, and waits while one is running.
Flow AdvanceTrials(Engine& e);
// A host that is not connected does not count: the gate waits for it, and has a time limit.
bool AwaitsTrial(const Engine& e, const std::vector<int>& batch);
// For the current batch, whose definitions may have changed in a pause.
Flow AdvanceTrialsOfBatch(Engine& e, const std::vector<int>& batch);
void OnTrialEnded(Engine& e, int i, const OperationEnd& end);

// Lists the results among the checks. If one has failed, the rollout ends or pauses.
Flow ApplyTrialResults(Engine& e);

// After a pause. Nodes that are still to be stopped get another trial.
void ForgetTrials(Engine& e);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_TRIAL_TRIAL_STARTS_H_
