// Every node that a rollout has started is watched until its end. See
// docs/adr/2026-12-29-one-verdict-on-health.md.
#ifndef DROVER_CONTROLLER_ROLLOUT_HEALTH_WATCHING_H_
#define DROVER_CONTROLLER_ROLLOUT_HEALTH_WATCHING_H_

#include <vector>
#include "controller/rollout/health/started_node.h"

namespace drover::rollout {

// Records which of those nodes serve, and fails those with a fault. True if it has failed one.
bool WatchNodes(Engine& e, const NodeObservation& seen);
void OnContainersReported(Engine& e, const ContainerReports& reports);
// The result of ReadNodes::with_health.
void OnHealthRead(Engine& e, const NodesSeen& seen);
// True if a node that was done has failed; then the rollout pauses.
bool PauseIfDoneNodeFailed(Engine& e);

// These ask the nodes, and return true, while one of `batch` has not answered its clients yet, or
// while the rollout may not end yet.
bool AwaitFirstAnswers(Engine& e, const std::vector<int>& batch);
bool AwaitHealthyEnd(Engine& e);

// Rules of the stop gate.
RuleVerdict StartedNodesAreHealthy(const StopGate& gate);
RuleVerdict AnotherEndpointAnswers(const StopGate& gate);
void RecordEndpoints(Engine& e, const StopGate& gate);

// Adds to the outcome what was accepted, skipped or not checked.
void ReportHealth(Engine& e, const World& world);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_HEALTH_WATCHING_H_
