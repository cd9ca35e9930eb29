// The verdict on a node that the rollout has started.
#ifndef DROVER_CONTROLLER_ROLLOUT_HEALTH_STARTED_NODE_H_
#define DROVER_CONTROLLER_ROLLOUT_HEALTH_STARTED_NODE_H_

#include <optional>
#include <string>
#include <vector>
#include "controller/rollout/engine.h"
#include "controller/rollout/planning/health/node_health.h"

namespace drover::rollout {

// Until then it is no news that a starting node has not joined, or does not answer.
inline constexpr Millis kUsualBoot{60'000};

// What one event shows of the nodes. It points into that event.
struct NodeObservation {
  explicit NodeObservation(const World& world);
  explicit NodeObservation(const NodesSeen& seen);
  explicit NodeObservation(const ContainerReports& reported) : reports(&reported) {}

  [[nodiscard]] const EndpointView* Endpoint(const std::string& url) const;

  const ContainerReports* reports;
  const std::vector<NodeView>* nodes = nullptr;  // null if the cluster has not answered
  const std::vector<EndpointView>* endpoints = nullptr;
};

// Whether a report still shows the container, or the run, from before the rollout's start.
bool IsFromBefore(const Engine& e, int i, const ContainerView& container);

health::Facts FactsOfStarted(const Engine& e, int i, const std::optional<ContainerView>& container);
health::Facts FactsOfStarted(const Engine& e, int i, const NodeObservation& seen);
// A new cluster name or certificate issuer.
std::vector<std::string> IdentityChanges(const Engine& e, int i, const NodeObservation& seen);

void FailNode(Engine& e, int i, const health::NodeHealth& health, const std::string& evidence = "");
// Of all failed nodes that were not skipped: "os-2 has exited with code 1: …".
std::string DescribeFailures(const Engine& e, const std::string& sequel);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_HEALTH_STARTED_NODE_H_
