#include "controller/rollout/planning/health/node_health.h"

#include <algorithm>
#include "common/base/words.h"
#include "controller/model/agent_endpoint.h"
#include "controller/rollout/checks/p12_plugins.h"

namespace drover::rollout {
namespace {

// Not the transport, nor the Performance Analyzer.
bool MayServeHttp(int port) { return port / 100 != 93 && port / 100 != 96; }

bool PublishesHttp(const ContainerView& container) {
  return std::ranges::any_of(container.ports, health::IsHttpPort,
                             &ContainerView::Port::container_port);
}

// A member that was not matched may be one of the nodes that were not.
std::optional<bool> IsInCluster(const Match& match, const ClusterSpec& spec, const World& world) {
  if (!world.cluster_error.empty()) return std::nullopt;
  const ClusterObservation& cluster = world.cluster;
  if (match.node != nullptr || cluster.NodeNamed(match.spec->node) != nullptr) return true;
  if (match.service != nullptr && match.service->node != nullptr &&
      !match.service->node->node_id.empty())
    return cluster.NodeWithId(match.service->node->node_id) != nullptr;
  const bool is_named =
      match.service != nullptr && match.service->environment.contains("node.name");
  if (is_named) return false;
  if (cluster.nodes.size() >= spec.members.size()) return true;
  if (!match.spec->node.empty() || UnmatchedNodes(MatchMembers(spec, world), cluster).empty())
    return false;
  return std::nullopt;
}

std::string RejectionOf(const Match& match, const ClusterSpec& spec, const World& world) {
  const auto& rejections = world.cluster.rejections;
  const auto own = rejections.find(match.node == nullptr ? match.expected_name : match.node->name);
  if (own != rejections.end()) return own->second;
  // The breaker's statistics may be refused, or just below the limit. Among several nodes, the
  // error does not say which one is full.
  if (world.cluster_fault == AccessFault::kOverloaded && spec.members.size() == 1)
    return rejections.empty() ? world.cluster_error : rejections.begin()->second;
  return !rejections.empty() && rejections.size() >= spec.members.size()
             ? rejections.begin()->second
             : "";
}

// One without a container was never asked to start. One that has exited may be a finished job, or
// stopped on purpose.
std::vector<std::string> WaitingServices(const Match& match) {
  std::vector<std::string> names;
  if (match.service == nullptr || !match.service->container) return names;
  for (const ServiceView& other : match.project->services) {
    const auto condition = other.depends_on.find(match.service->name);
    if (condition != other.depends_on.end() && condition->second == "service_healthy" &&
        other.container && other.container->state == "created")
      names.push_back(other.name);
  }
  return names;
}

}  // namespace

void AddReports(const ClusterSpec& spec, const HostView& host, ContainerReports* reports) {
  if (!host.connected || !host.engine_error.empty()) return;
  for (const MemberSpec& member : spec.members) {
    const ProjectView* project = member.host == host.name ? host.Project(member.project) : nullptr;
    const ServiceView* service = project == nullptr ? nullptr : project->Service(member.service);
    if (service != nullptr) (*reports)[Place(member)] = service->container;
  }
}

const std::optional<ContainerView>* ReportOf(const World& world, const MemberSpec& node) {
  const auto found = world.reports.find(Place(node));
  return found == world.reports.end() ? nullptr : &found->second;
}

const std::optional<ContainerView>* ReportOf(const World& world, const PlannedMember& node) {
  return ReportOf(world, MemberSpec{node.host, node.project, node.service, ""});
}

health::ContainerFacts FactsOf(const std::optional<ContainerView>& container, Time now) {
  if (!container) return {};
  return {.state = container->state,
          .exit_code = container->exit_code,
          .restarts = container->restart_count,
          .oom_killed = container->oom_killed,
          .health_check_fails = container->health == "unhealthy",
          .age = now - container->started_at,
          .run = container->run.value_or(health::NodeRun()),
          .health_output = container->health_output,
          .closed = container->closed};
}

std::optional<bool> IsPortOpen(const ContainerView& container) {
  if (!container.run || !container.run->listening_ports) return std::nullopt;
  return std::ranges::any_of(*container.run->listening_ports, [&container](int port) {
    return MayServeHttp(port) &&
           (!PublishesHttp(container) ||
            std::ranges::count(container.ports, port, &ContainerView::Port::container_port) > 0);
  });
}

bool IsContainerOutdated(const ServiceView& service) {
  return service.container &&
         (!service.differences.empty() ||
          (!service.image_id.empty() && service.image_id != service.container->image_id));
}

bool AwaitsEditedSettings(const ServiceView& service, const health::NodeHealth& health,
                          const World& world) {
  const auto is_setting = [](const Difference& one) { return one.kind != DifferenceKind::kImage; };
  return (health.cause == health::Cause::kRejectsRequests ||
          world.cluster_fault == AccessFault::kNoManager) &&
         !health.needs_start && std::ranges::any_of(service.differences, is_setting);
}

bool IsStuck(const ServiceView& service, const health::NodeHealth& health, const World& world) {
  return health.cause == health::Cause::kRejectsRequests ||
         AwaitsEditedSettings(service, health, world);
}

std::string FullHeapRemedy(const std::string& location) {
  return "its heap is full: unless indices.breaker.total.limit is set too low, raise -Xms and -Xmx "
         "in " +
         (location.empty() ? "OPENSEARCH_JAVA_OPTS" : location);
}

health::NodeHealth HealthOf(const std::optional<ContainerView>& container, Time now) {
  return health::JudgeNode({.container = FactsOf(container, now)});
}

health::NodeHealth HealthOf(const Match& match, const ClusterSpec& spec, const World& world) {
  health::Facts facts{.in_cluster = IsInCluster(match, spec, world),
                      .rejection = RejectionOf(match, spec, world),
                      .waiting_services = WaitingServices(match),
                      .limit = spec.rules.join_timeout};
  const auto* reported = ReportOf(world, *match.spec);
  if (match.service == nullptr && reported == nullptr) return health::JudgeNode(facts);
  const std::optional<ContainerView>& container =
      match.service != nullptr ? match.service->container : *reported;
  facts.container = FactsOf(container, world.at);
  facts.waited = facts.container->age;
  // A node that publishes no port may listen on a loopback address on purpose.
  facts.port_closed = container && PublishesHttp(*container) && IsPortOpen(*container) == false;
  return health::JudgeNode(facts);
}

bool HasFaultyContainer(const HostView& host, Time now) {
  const auto is_faulty = [now](const ServiceView& service) {
    const bool port_closed = service.container && IsPortOpen(*service.container) == false;
    return health::JudgeNode(
               {.container = FactsOf(service.container, now), .port_closed = port_closed})
        .HasFault();
  };
  return std::ranges::any_of(host.projects, [&](const ProjectView& project) {
    return std::ranges::any_of(project.services, is_faulty);
  });
}

bool UsesTls(const EndpointView& endpoint) {
  return IsTlsEndpoint(endpoint.url) != endpoint.other_scheme;
}

NodeBaseline BaselineOf(const PlannedMember& member, const World& world) {
  NodeBaseline baseline;
  const NodeView* node = NodeOf(member, world.cluster.nodes);
  if (node == nullptr) return baseline;
  const ServiceView* service = world.Service(member.host, member.project, member.service);
  baseline.port_open =
      service != nullptr && service->container && IsPortOpen(*service->container) == true;
  for (const auto& [name, version] : node->plugins.value_or(std::map<std::string, std::string>())) {
    if (service == nullptr || !MakerMayDropPlugin(*service, *node, name, member.to_image))
      baseline.plugins.push_back(name);
  }
  const auto endpoint = std::ranges::find_if(
      world.cluster.endpoints,
      [node](const EndpointView& one) { return one.error.empty() && one.node_name == node->name; });
  baseline.access = {world.inspection.security,
                     std::ranges::any_of(world.cluster.endpoints, UsesTls)};
  if (endpoint == world.cluster.endpoints.end()) return baseline;
  baseline.access.tls = UsesTls(*endpoint);
  baseline.endpoint = endpoint->url;
  baseline.cluster_name = endpoint->cluster_name;
  baseline.certificate_issuer = endpoint->certificate_issuer;
  return baseline;
}

std::vector<std::string> ChangesSince(const NodeBaseline& baseline, const NodeView& node,
                                      const EndpointView* endpoint) {
  std::vector<std::string> changes;
  for (const std::string& plugin : baseline.plugins) {
    if (node.plugins && !node.plugins->contains(plugin))
      changes.push_back("lacks the plugin " + plugin);
  }
  if (endpoint == nullptr || !endpoint->error.empty()) return changes;
  const auto compare = [&changes](const char* what, const std::string& before,
                                  const std::string& now) {
    if (!before.empty() && !now.empty() && before != now)
      changes.push_back(what + now + " instead of " + before);
  };
  // The plans of earlier releases say nothing about TLS.
  if (endpoint->other_scheme && UsesTls(*endpoint) != baseline.access.tls)
    changes.emplace_back(baseline.access.tls ? "answers by HTTP instead of HTTPS"
                                             : "answers by HTTPS instead of HTTP");
  compare("has the cluster name ", baseline.cluster_name, endpoint->cluster_name);
  compare("has an HTTP certificate from ", baseline.certificate_issuer,
          endpoint->certificate_issuer);
  return changes;
}

}  // namespace drover::rollout
