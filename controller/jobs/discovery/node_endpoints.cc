#include "controller/jobs/discovery/node_endpoints.h"

#include <algorithm>
#include <charconv>

namespace drover::jobs {
namespace {

using Port = rollout::ContainerView::Port;

constexpr int kUsualPort = 9200;
// Of a cluster that has not elected a manager yet.
constexpr char kNoUuid[] = "_na_";

bool IsAnywhere(const std::string& address) {
  return address.empty() || address == "0.0.0.0" || address == "::";
}

bool IsLoopback(const std::string& address) {
  return address.starts_with("127.") || address == "::1" || address == "localhost";
}

// network.host may be "_eth0_" or a list.
bool NamesAddress(const std::string& text) {
  return !IsAnywhere(text) && !IsLoopback(text) && text.front() != '_' &&
         text.find_first_of(", []$") == std::string::npos;
}

std::string At(const std::string& address, int port) {
  const bool v6 = address.find(':') != std::string::npos;
  return (v6 ? "[" + address + "]" : address) + ":" + std::to_string(port);
}

// http.port may be a range; its first port is the one that is taken.
int HttpPort(const NodeContainer& node) {
  const std::string text = node.RunningVariable("http.port");
  int port = 0;
  std::from_chars(text.data(), text.data() + text.size(), port);
  return port > 0 ? port : kUsualPort;
}

std::vector<Port> HttpPorts(const NodeContainer& node) {
  std::vector<Port> ports;
  if (!node.service.container) return ports;
  if (node.service.container->host_network) {
    std::string bound = node.RunningVariable("http.host");
    if (bound.empty()) bound = node.RunningVariable("network.host");
    return {
        {NamesAddress(bound) || IsLoopback(bound) ? bound : "", HttpPort(node), HttpPort(node)}};
  }
  for (const Port& port : node.service.container->ports) {
    if (port.host_port != 0 && port.container_port == HttpPort(node)) ports.push_back(port);
  }
  // An endpoint on a fixed port survives a restart.
  const auto ephemeral = [](const Port& port) { return port.ephemeral; };
  if (!std::ranges::all_of(ports, ephemeral)) std::erase_if(ports, ephemeral);
  return ports;
}

bool SecurityIsOff(const NodeContainer& node) {
  return node.RunningVariable("DISABLE_SECURITY_PLUGIN") == "true" ||
         node.RunningVariable("plugins.security.disabled") == "true";
}

}  // namespace

std::vector<std::string> PublishedAt(const NodeContainer& node, const std::string& host_address) {
  std::vector<std::string> places;
  const auto add = [&places](const std::string& address, int port) {
    const std::string place = At(address, port);
    if (std::find(places.begin(), places.end(), place) == places.end()) places.push_back(place);
  };
  for (const Port& port : HttpPorts(node)) {
    if (IsLoopback(port.host_ip)) {
      // Reached from the host itself alone, which may be the controller's machine.
      if (IsLoopback(host_address)) add(port.host_ip, port.host_port);
    } else if (!IsAnywhere(port.host_ip)) {
      add(port.host_ip, port.host_port);
    } else {
      if (!host_address.empty()) add(host_address, port.host_port);
      add(node.host, port.host_port);
    }
  }
  return places;
}

std::vector<rollout::AgentEndpoint> ThroughAgent(const NodeContainer& node) {
  std::vector<int> ports = {HttpPort(node)};
  // http.port may be set in opensearch.yml. Its default range is 9200-9300.
  if (node.RunningVariable("http.port").empty() && node.service.container) {
    for (const Port& port : node.service.container->ports) {
      const int own = port.container_port;
      if (own > kUsualPort && own < kUsualPort + 100 && std::ranges::count(ports, own) == 0) {
        ports.push_back(own);
      }
    }
  }
  std::vector<rollout::AgentEndpoint> endpoints;
  for (const int port : ports) {
    endpoints.push_back({"", node.host, node.project, node.service.name, port});
  }
  return endpoints;
}

int GuessPort(const NodeContainer& node) {
  return HttpPorts(node).empty() ? ThroughAgent(node).back().port : HttpPort(node);
}

std::string GuessScheme(const NodeContainer& node) {
  return SecurityIsOff(node) ? "http" : "https";
}

int EphemeralHttpPort(const NodeContainer& node) {
  for (const Port& port : HttpPorts(node)) {
    if (port.ephemeral) return port.host_port;
  }
  return 0;
}

std::string GuessEndpoint(const NodeContainer& node, const std::string& host_address) {
  const std::string scheme = GuessScheme(node) + "://";
  const std::vector<Port> ports = HttpPorts(node);
  const int port = ports.empty() ? HttpPort(node) : ports.front().host_port;
  if (!ports.empty() && NamesAddress(ports.front().host_ip)) {
    return scheme + At(ports.front().host_ip, port);
  }
  for (const char* name : {"network.publish_host", "network.host"}) {
    const std::string address = node.RunningVariable(name);
    if (NamesAddress(address)) return scheme + At(address, port);
  }
  return scheme + At(host_address.empty() ? node.host : host_address, port);
}

Access AccessOf(const NodeContainer& node, const rollout::EndpointView& answer) {
  using rollout::AccessFault;
  if (answer.fault == AccessFault::kLogin || answer.fault == AccessFault::kPermission)
    return Access::kUser;
  if (answer.fault == AccessFault::kCertificate || answer.fault == AccessFault::kClientCertificate)
    return Access::kCertificate;
  if (!answer.error.empty() || answer.cluster_uuid.empty() || answer.cluster_uuid == kNoUuid) {
    return Access::kSilent;
  }
  const std::string name = node.RunningVariable("node.name");
  const bool other =
      !name.empty() && name.find('$') == std::string::npos && name != answer.node_name;
  return other ? Access::kSilent : Access::kOpen;
}

}  // namespace drover::jobs
