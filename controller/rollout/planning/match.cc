#include "controller/rollout/planning/match.h"

#include <algorithm>
#include <set>

namespace drover::rollout {
namespace {

const NodeView* NodeAtAddress(const ClusterObservation& cluster, const ContainerView& container) {
  for (const ContainerView::Port& port : container.ports) {
    const std::string address = port.host_ip + ":" + std::to_string(port.host_port);
    for (const NodeView& node : cluster.nodes) {
      if (node.http_publish_address == address || node.transport_address == address) return &node;
    }
  }
  return nullptr;
}

// "[fd00::2]:9300" and "172.18.0.2:9300" without the port.
std::string HostOf(const std::string& address) {
  if (address.starts_with('[')) return address.substr(1, address.find(']') - 1);
  return address.substr(0, address.rfind(':'));
}

// The node that publishes an address of the container's own networks; null where several do.
const NodeView* NodeInNetwork(const ClusterObservation& cluster, const ContainerView& container) {
  const NodeView* found = nullptr;
  for (const NodeView& node : cluster.nodes) {
    const bool fits = std::any_of(
        container.addresses.begin(), container.addresses.end(), [&node](const std::string& at) {
          return !at.empty() && (node.ip == at || HostOf(node.transport_address) == at);
        });
    if (!fits) continue;
    if (found != nullptr) return nullptr;
    found = &node;
  }
  return found;
}

const NodeView* FindNode(const MemberSpec& spec, const ServiceView& service,
                         const ClusterObservation& cluster, std::string* seen, std::string* name) {
  if (!spec.node.empty()) {
    *name = spec.node;
    *seen = "node " + spec.node + " (cluster file)";
    const NodeView* node = cluster.NodeNamed(spec.node);
    // Without node.name each new container brings another one.
    if (node != nullptr || !service.container || service.environment.contains("node.name")) {
      return node;
    }
    return cluster.NodeNamed(service.container->hostname);
  }
  if (const auto it = service.environment.find("node.name"); it != service.environment.end()) {
    *name = it->second;
    *seen = "node.name " + it->second + " (its configuration)";
    const NodeView* node = cluster.NodeNamed(it->second);
    if (node != nullptr || !service.container) return node;
    return NodeInNetwork(cluster, *service.container);
  }
  *name = service.container ? service.container->hostname : service.hostname;
  if (!service.container) {
    *seen = "no container";
    return nullptr;
  }
  *seen = "host name " + service.container->hostname + ", its published ports and its addresses";
  if (const NodeView* node = cluster.NodeNamed(service.container->hostname)) return node;
  if (const NodeView* node = NodeAtAddress(cluster, *service.container)) return node;
  return NodeInNetwork(cluster, *service.container);
}

Match MatchOne(const MemberSpec& spec, const World& world) {
  Match match;
  match.spec = &spec;
  match.host = world.Host(spec.host);
  if (match.host == nullptr || !match.host->known) {
    match.problem = "host " + spec.host + " is not enrolled";
    return match;
  }
  if (!match.host->connected) {
    match.problem = "the agent of host " + spec.host + " is not connected";
    return match;
  }
  match.project = world.Project(spec.host, spec.project);
  if (match.project == nullptr) {
    match.problem = "host " + spec.host + " reports no project " + spec.project;
    return match;
  }
  if (!match.project->error.empty()) {
    match.problem = "host " + spec.host + ", project " + spec.project + ": " + match.project->error;
    return match;
  }
  match.service = match.project->Service(spec.service);
  if (match.service == nullptr) {
    match.problem =
        "host " + spec.host + ", project " + spec.project + " has no service " + spec.service;
    return match;
  }
  std::string seen;
  match.node = FindNode(spec, *match.service, world.cluster, &seen, &match.expected_name);
  if (match.node == nullptr) match.problem = "no node of the cluster matches " + seen;
  return match;
}

constexpr size_t kShortId = 12;  // how much of a container's id is its host name

}  // namespace

const NodeView* NodeOf(const PlannedMember& member, const std::vector<NodeView>& nodes,
                       const std::string& container) {
  const auto find = [&nodes](const auto& fits) {
    const auto it = std::find_if(nodes.begin(), nodes.end(), fits);
    return it == nodes.end() ? nullptr : &*it;
  };
  const NodeView* node = nullptr;
  if (!member.node_id.empty()) {
    node = find([&](const NodeView& n) { return n.id == member.node_id; });
  }
  if (node == nullptr) node = find([&](const NodeView& n) { return n.name == member.name; });
  if (node != nullptr || container.size() < kShortId) return node;
  return find([&](const NodeView& n) { return n.name == container.substr(0, kShortId); });
}

std::vector<std::string> UnmatchedNodes(const std::vector<Match>& matches,
                                        const ClusterObservation& cluster) {
  std::vector<std::string> names;
  for (const NodeView& node : cluster.nodes) {
    if (std::ranges::count(matches, &node, &Match::node) == 0) names.push_back(node.name);
  }
  return names;
}

std::vector<std::string> UnlistedNodes(const std::vector<Match>& matches,
                                       const ClusterObservation& cluster) {
  std::vector<std::string> names = UnmatchedNodes(matches, cluster);
  size_t unrecognized = 0;
  for (const Match& match : matches) {
    if (match.node != nullptr) continue;
    if (const auto named = std::ranges::find(names, match.spec->node); named != names.end()) {
      names.erase(named);
    } else if (match.service == nullptr) {
      ++unrecognized;
    } else {
      const auto& container = match.service->container;
      if (match.spec->node.empty() && container && container->state == "running") ++unrecognized;
    }
  }
  return names.size() > unrecognized ? names : std::vector<std::string>();
}

std::string Place(const MemberSpec& spec) {
  return spec.host + "/" + spec.project + "/" + spec.service;
}

std::string Match::Name() const { return node != nullptr ? node->name : Place(*spec); }

std::vector<Match> MatchMembers(const ClusterSpec& spec, const World& world) {
  std::vector<Match> matches;
  std::map<std::string, std::string> claimed;
  for (const MemberSpec& member : spec.members) {
    Match match = MatchOne(member, world);
    if (match.node != nullptr) {
      const auto [it, is_new] = claimed.emplace(match.node->id, Place(member));
      if (!is_new) {
        match.problem = "node " + match.node->name + " is matched by " + it->second + " as well";
        match.node = nullptr;
      }
    }
    if (spec.service && match.service != nullptr && match.node == nullptr) {
      match.problem = "its container is not running";
    }
    matches.push_back(std::move(match));
  }
  return matches;
}

}  // namespace drover::rollout
