// Every node that a rollout has started is watched until its end. See
// docs/adr/2026-12-29-one-verdict-on-health.md.
#ifndef DROVER_CONTROLLER_ROLLOUT_HEALTH_WATCHING_H_
#define DROVER_CONTROLLER_ROLLOUT_HEALTH_WATCHING_H_

#include <vector>
#include "controller/rollout/flow.h"
#include "controller/rollout/health/started_node.h"

namespace drover::rollout {

// Records which of those nodes serve, and fails those with a fault. True if it has failed one.
bool WatchNodes(Engine& e, const NodeObservation& seen);
void OnContainersReported(Engine& e, const ContainerReports& reports);
// The result of ReadNodes::with_health.
void OnHealthRead(Engine& e, const NodesSeen& seen);
// Returns that node to its previous container first, if it may.
Flow PauseIfDoneNodeFailed(Engine& e);

// These ask the nodes, and wait, while one of `batch` has not answered its clients yet, or
// while the rollout may not end yet.
Flow AwaitFirstAnswers(Engine& e, const std::vector<int>& batch);
Flow AwaitHealthyEnd(Engine& e);

// Rules of the stop gate.
RuleVerdict StartedNodesAreHealthy(const StopGate& gate);
RuleVerdict AnotherEndpointAnswers(const StopGate& gate);
void RecordEndpoints(Engine& e, const StopGate& gate);

// Adds to the outcome what was accepted, skipped or not checked.
void ReportHealth(Engine& e, const World& world);

// " (run on h1: docker start NAME)" if the owner has stopped or paused the node's container. A
// running rollout does not undo that.
std::string HowToStart(const PlannedMember& node, const ContainerReports& reports);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_HEALTH_WATCHING_H_
