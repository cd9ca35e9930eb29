#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "common/base/printed_commands.h"
#include "controller/model/agent_endpoint.h"
#include "controller/model/local_host.h"
#include "controller/model/restart_command.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/health/node_health.h"

namespace drover::rollout {
namespace {

// Not the transport port, which a cluster on several hosts publishes in any case.
bool PublishesBeyondLoopback(const ContainerView& container) {
  constexpr int kFirstTransportPort = 9300;
  constexpr int kLastTransportPort = 9400;
  return container.host_network ||
         std::ranges::any_of(container.ports, [](const ContainerView::Port& port) {
           const bool transport = port.container_port >= kFirstTransportPort &&
                                  port.container_port <= kLastTransportPort;
           return !transport && port.host_port != 0 && !port.host_ip.starts_with("127.") &&
                  port.host_ip != "::1";
         });
}

// For direct endpoints, if a running member publishes no HTTP port that another machine can reach.
std::string ClosedPortRemedy(const CheckInput& in) {
  std::vector<std::string> closed;
  for (const Match& match : in.matches) {
    if (match.service == nullptr || !match.service->container) continue;
    const ContainerView& container = *match.service->container;
    if (container.state == "running" && !PublishesBeyondLoopback(container)) {
      closed.push_back(match.Name());
    }
  }
  if (closed.empty()) return "";
  const bool tls = !in.spec.endpoints.empty() && IsTlsEndpoint(in.spec.endpoints.front());
  return "no HTTP port of " + Join(closed) +
         " is published to other machines. To keep it that way, "
         "add reach: [9200] to each host's policy, and set endpoints: {via: agents, scheme: " +
         (tls ? "https" : "http") + "} in the cluster file";
}

// A tunnel's error ends with its own fix.
std::string EndpointRemedy(const CheckInput& in, AccessFault fault, const std::string& otherwise) {
  if (fault == AccessFault::kNoTunnel) {
    return "make the change that each error names on its host, or list direct endpoints in the "
           "cluster file";
  }
  if (fault != AccessFault::kNoConnection && fault != AccessFault::kAgentUnreachable)
    return otherwise;
  if (UsesAgents(in.spec)) {
    return "check that the agent is connected (drover host ls), that the node is running, and that "
           "the port in the cluster file is its HTTP port in the container";
  }
  const std::string closed = ClosedPortRemedy(in);
  return closed.empty() ? otherwise : closed;
}

std::string LargerHeapRemedy(const ClusterSpec& spec) {
  return FullHeapRemedy() + ", then run " + RestartCommand(spec);
}

std::string RemedyOfSilence(const CheckInput& in) {
  switch (in.world.cluster_fault) {
    case AccessFault::kOverloaded:
      if (in.spec.members.size() == 1 || !in.world.cluster.rejections.empty())
        return LargerHeapRemedy(in.spec);
      // A restart would be refused again, because no node is known to be the cause.
      return "find the node that logs CircuitBreakingException; " + FullHeapRemedy() +
             ", stop that node with Compose, then run " + printed::Repair(in.spec.name);
    case AccessFault::kNoManager:
      return "start the missing cluster manager nodes with their data, and delete no volume. If "
             "you have corrected the settings, apply them with " +
             printed::Repair(in.spec.name);
    case AccessFault::kLocalFile:
      return "make that file readable for the controller" +
             (IsOnLocalHost(in.spec) ? "" : "; or " + HowToRenewAccess(in.spec));
    case AccessFault::kClientCertificate:
    case AccessFault::kLogin:
      return HowToRenewAccess(in.spec);
    default:
      return EndpointRemedy(
          in, in.world.cluster_fault,
          "check endpoints, tls and auth in the cluster file, and that the nodes are running");
  }
}

Finding RunP1(const CheckInput& in) {
  if (!in.world.cluster_error.empty()) {
    if (const Problem stopped = StoppedNodes(in); !stopped.empty())
      return Block(stopped.what + "; " + in.world.cluster_error, stopped.remedy);
    return Block(in.world.cluster_error, RemedyOfSilence(in));
  }
  if (const auto& rejections = in.world.cluster.rejections; !rejections.empty()) {
    return Block(rejections.begin()->first + " rejects requests: " + rejections.begin()->second,
                 LargerHeapRemedy(in.spec));
  }
  std::map<std::string, std::vector<std::string>> by_uuid;
  std::vector<std::string> dead;
  AccessFault fault = AccessFault::kOther;
  for (const EndpointView& endpoint : in.world.cluster.endpoints) {
    if (!endpoint.error.empty()) {
      dead.push_back(endpoint.error.starts_with(endpoint.url)
                         ? endpoint.error
                         : endpoint.url + " (" + endpoint.error + ")");
      if (endpoint.fault <= AccessFault::kNoTunnel) fault = std::max(fault, endpoint.fault);
    } else {
      by_uuid[endpoint.cluster_uuid].push_back(endpoint.url);
    }
  }
  if (by_uuid.size() > 1) {
    std::string evidence = "GET / shows several clusters:";
    for (const auto& [uuid, urls] : by_uuid) evidence += " " + uuid + " at " + Join(urls) + ";";
    evidence.pop_back();
    return Block(evidence, std::string("remove the ") +
                               (UsesAgents(in.spec) ? "members" : "endpoints") +
                               " of other clusters from the cluster file");
  }
  if (by_uuid.empty() && !dead.empty()) {
    return Block("GET /: no answer from " + Join(dead),
                 EndpointRemedy(in, fault, "the cluster answered other requests, so try again"));
  }
  const std::string uuid = by_uuid.empty() ? "" : by_uuid.begin()->first;
  if (uuid.empty() || uuid == "_na_") {
    return Block("the cluster has no uuid yet (GET /): it has not formed",
                 "wait until a cluster manager is elected");
  }
  if (!dead.empty()) {
    return Warn(
        "no answer from " + Join(dead),
        EndpointRemedy(in, fault, "check why the node is unreachable, or correct the endpoint"));
  }
  const bool trusts_agents =
      UsesAgents(in.spec) && in.spec.tls.trust_agent && IsTlsEndpoint(in.spec.endpoints.front());
  return Pass(std::to_string(in.world.cluster.endpoints.size()) + " endpoints" +
              (UsesAgents(in.spec) ? " through the agents" : "") + ", cluster uuid " + uuid +
              (trusts_agents ? "; the nodes' certificates are not verified, because each agent "
                               "picks its container (tls.trust)"
                             : ""));
}

}  // namespace

Check P1() {
  return {.id = "P1",
          .title = "Cluster endpoints",
          .asks = "GET / of every endpoint: cluster_uuid",
          .not_waivable = "Drover must know that all endpoints reach the same cluster",
          .needs_cluster = false,
          .without_work = true,
          .repeat = Repeat::kByStopGate,
          .run = &RunP1};
}

}  // namespace drover::rollout
