// Collects the facts for health::JudgeNode from what was observed.
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_HEALTH_NODE_HEALTH_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_HEALTH_NODE_HEALTH_H_

#include <optional>
#include <string>
#include <vector>
#include "common/health/node_verdict.h"
#include "controller/rollout/planning/match.h"
#include "controller/rollout/planning/plan.h"

namespace drover::rollout {

// Adds the containers of the cluster's nodes on `host`.
void AddReports(const ClusterSpec& spec, const HostView& host, ContainerReports* reports);
// Null if its agent has not reported the service; no value if it has no container.
const std::optional<ContainerView>* ReportOf(const World& world, const MemberSpec& node);
const std::optional<ContainerView>* ReportOf(const World& world, const PlannedMember& node);

health::ContainerFacts FactsOf(const std::optional<ContainerView>& container, Time now);
// Whether it listens where clients connect. No value if its agent cannot see that.
std::optional<bool> IsPortOpen(const ContainerView& container);
// Whether Compose would now create another container than the one that runs.
bool IsContainerOutdated(const ServiceView& service);
// It runs but does not serve, and its Compose file has changed since its start.
bool AwaitsEditedSettings(const ServiceView& service, const health::NodeHealth& health,
                          const World& world);
// It runs but does not serve, and a restart may cure that.
bool IsStuck(const ServiceView& service, const health::NodeHealth& health, const World& world);

// "its heap is full: raise …". `location` is where the heap is set, if that is known.
std::string FullHeapRemedy(const std::string& location = "");

// The verdict that a container gives without the cluster.
health::NodeHealth HealthOf(const std::optional<ContainerView>& container, Time now);
// Whether that verdict has a fault for any container of the host.
bool HasFaultyContainer(const HostView& host, Time now);
// The verdict outside of a rollout. It reads `world.at`, the cluster's nodes or `cluster_error`,
// and the container in `match.service` or else in `world.reports`.
health::NodeHealth HealthOf(const Match& match, const ClusterSpec& spec, const World& world);

// As it answers, which may differ from its URL.
bool UsesTls(const EndpointView& endpoint);

NodeBaseline BaselineOf(const PlannedMember& member, const World& world);
// What a node has lost of its baseline; each follows its name. `endpoint` may be null.
std::vector<std::string> ChangesSince(const NodeBaseline& baseline, const NodeView& node,
                                      const EndpointView* endpoint);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_HEALTH_NODE_HEALTH_H_
