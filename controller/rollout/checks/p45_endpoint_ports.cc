#include "controller/model/agent_endpoint.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/checks/recreate.h"

namespace drover::rollout {
namespace {

void LookAtEndpoint(const std::string& url, const Match& match, const ContainerView& container,
                    const ContainerComparison& comparison, std::vector<Problem>* lost) {
  for (const ContainerView::Port& port : container.ports) {
    const std::string number = std::to_string(port.host_port);
    if ((url + "/").find(":" + number + "/") == std::string::npos ||
        !comparison.lost_ports.contains(port.host_port))
      continue;
    const bool anywhere = port.host_ip.empty() || port.host_ip == "0.0.0.0" || port.host_ip == "::";
    return lost->push_back(
        {url + " would stop working: " +
             (port.ephemeral ? "Docker chose the ephemeral port " + number +
                                   " and chooses another at each start"
                             : "the Compose file no longer publishes port " + number),
         "publish a fixed port for " + Place(*match.spec) + ": ports: [\"" +
             (anywhere ? "" : port.host_ip + ":") + number + ":" +
             std::to_string(port.container_port) + "\"]; or use endpoints: {via: agents}"});
  }
}

// The agent finds the container's address for each connection. It needs a published port only if it
// has no route to the container, which the controller cannot tell.
void CheckAgentEndpoint(const AgentEndpoint& endpoint, const Match& match,
                        std::vector<Problem>* doubtful) {
  const ServiceView& service = *match.service;
  for (const ContainerView::Port& port : service.container->ports) {
    if (port.container_port != endpoint.port || port.ephemeral ||
        !service.comparison->lost_ports.contains(port.host_port)) {
      continue;
    }
    return doubtful->push_back(
        {"the Compose file of " + Place(*match.spec) + " no longer publishes port " +
             std::to_string(port.host_port) +
             "; the agent does not need it if the container is in a bridge network of a rootful "
             "Engine",
         "otherwise publish it on loopback: ports: [\"127.0.0.1::" + std::to_string(endpoint.port) +
             "\"]"});
  }
}

Finding RunP45(const CheckInput& in) {
  std::vector<Problem> lost, doubtful, unknown;
  for (const Match& match : in.matches) {
    if (match.service == nullptr) continue;
    const ServiceView& service = *match.service;
    if (!service.container || !service.comparison) {
      unknown.push_back(NotCompared(match));
      continue;
    }
    if (!service.comparison->gaps.empty()) {
      unknown.push_back({"the comparison of " + Place(*match.spec) + " is incomplete", "see P31"});
    }
    for (const EndpointView& endpoint : in.world.cluster.endpoints) {
      if (endpoint.node_name != match.Name()) continue;
      if (const auto through_agent = AgentEndpoint::Parse(endpoint.url)) {
        CheckAgentEndpoint(*through_agent, match, &doubtful);
      } else {
        LookAtEndpoint(endpoint.url, match, *service.container, *service.comparison, &lost);
      }
      for (const Difference& difference : service.differences) {
        if (difference.name != "http.port") continue;
        lost.push_back(
            {endpoint.url + " may stop working: the Compose file of " + Place(*match.spec) +
                 " changes http.port",
             "revert that; or waive P45, and apply the new endpoint once the node has restarted"});
      }
    }
  }
  if (!lost.empty()) return BlockOf(lost);
  if (!unknown.empty()) return NotCheckedOf(unknown);
  if (!doubtful.empty()) return WarnOf(doubtful);
  return Pass("no endpoint uses a published port that its new container would lack");
}

}  // namespace

Check P45() {
  return {.id = "P45",
          .title = "Endpoint ports",
          .asks =
              "the endpoints of the cluster file; the published ports of each container and of its "
              "replacement",
          .relies_on = {.containers = true, .nodes = true},
          .repeat = Repeat::kAfterDelay,
          .run = &RunP45};
}

}  // namespace drover::rollout
