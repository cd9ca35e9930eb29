#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "common/base/words.h"
#include "controller/rollout/checks/checks.h"

namespace drover::rollout {
namespace {

constexpr char kSeedHosts[] = "discovery.seed_hosts";

struct Address {
  std::string host, port;  // port empty: any
};

// "os-1", "192.0.2.1:9300", "[fd00::1]:9300", "fd00::1"
Address Split(std::string text) {
  if (text.starts_with('[')) {
    const size_t end = text.find(']');
    const std::string rest = end == std::string::npos ? "" : text.substr(end + 1);
    return {text.substr(1, end - 1), rest.starts_with(':') ? rest.substr(1) : ""};
  }
  const size_t colon = text.find(':');
  if (colon == std::string::npos || text.find(':', colon + 1) != std::string::npos) {
    return {std::move(text), ""};
  }
  return {text.substr(0, colon), text.substr(colon + 1)};
}

// Compose and OpenSearch take "a,b", "a, b" and ["a","b"].
std::vector<Address> SeedsOf(const std::string& value) {
  std::vector<Address> seeds;
  const bool list = value.starts_with('[') && value.find("]:") == std::string::npos;
  for (const std::string& word : SplitList(value, list ? ", \"'[]" : ", \"'"))
    seeds.push_back(Split(word));
  return seeds;
}

// Every name under which a node can be meant.
std::set<std::string> NamesOf(const CheckInput& in, const Match& match) {
  const NodeView& node = *match.node;
  const ServiceView& service = *match.service;
  std::set<std::string> names = {
      node.name,    node.host,        node.ip,     Split(node.transport_address).host,
      service.name, service.hostname, "localhost", "127.0.0.1",
      "::1",        "_local_"};
  const auto published = service.environment.find("network.publish_host");
  if (published != service.environment.end()) names.insert(published->second);
  if (service.container) {
    names.insert(service.container->name);
    names.insert(service.container->hostname);
    names.insert(service.container->addresses.begin(), service.container->addresses.end());
  }
  const auto on_host = [&match](const Match& m) { return m.spec->host == match.spec->host; };
  if (std::count_if(in.matches.begin(), in.matches.end(), on_host) == 1) {
    names.insert(match.spec->host);
  }
  names.erase("");
  return names;
}

bool IsLocal(const std::string& host) {
  return host == "localhost" || host == "127.0.0.1" || host == "::1" || host == "_local_";
}

// Nodes that share an address differ by their ports.
bool MeansAnother(const CheckInput& in, const NodeView& self, const Address& seed) {
  const std::string host = IsLocal(seed.host) ? Split(self.transport_address).host : seed.host;
  return std::any_of(
      in.world.cluster.nodes.begin(), in.world.cluster.nodes.end(), [&](const NodeView& node) {
        const Address at = Split(node.transport_address);
        const bool there = host == at.host || host == node.ip || host == node.host;
        return node.id != self.id && there && (seed.port.empty() || seed.port == at.port);
      });
}

bool IsItself(const CheckInput& in, const Match& match, const Address& seed) {
  return (IsLocal(seed.host) || NamesOf(in, match).contains(seed.host)) &&
         !MeansAnother(in, *match.node, seed);
}

// False only if all addresses of the node are known, and stay as they are.
bool MayLeadTo(const Match& match, const Address& seed) {
  if (match.node == nullptr || match.service == nullptr || !match.service->container) return true;
  const auto may_move = [](const Difference& one) {
    return one.kind == DifferenceKind::kSetting || one.name.starts_with("network.") ||
           one.name.starts_with("transport.");
  };
  if (std::ranges::any_of(match.service->differences, may_move)) return true;
  const ContainerView& container = *match.service->container;
  const Address at = Split(match.node->transport_address);
  std::set<std::string> hosts(container.addresses.begin(), container.addresses.end());
  std::set<std::string> ports = {"", at.port};
  hosts.insert(at.host);
  for (const ContainerView::Port& port : container.ports) {
    hosts.insert(port.host_ip);
    ports.insert({std::to_string(port.host_port), std::to_string(port.container_port)});
  }
  if (container.host_network || hosts.contains("") || hosts.contains("0.0.0.0")) {
    if (!match.host->addresses.contains(at.host)) return true;
    hosts.insert(match.host->addresses.begin(), match.host->addresses.end());
  }
  return hosts.contains(seed.host) &&
         (ports.contains(seed.port) || seed.port.find('-') != std::string::npos);
}

// A name may resolve to any node, and an address of another network may be translated.
bool IsVacant(const CheckInput& in, const NodeView& self, const Address& seed) {
  const std::string network = seed.host.substr(0, seed.host.find('.')) + ".";
  return seed.host.find_first_not_of("0123456789.") == std::string::npos &&
         self.transport_address.starts_with(network) &&
         in.matches.size() >= in.world.cluster.nodes.size() &&
         std::ranges::none_of(in.matches, [&](const Match& other) {
           return other.node != &self && MayLeadTo(other, seed);
         });
}

// The node that started last has found the others, so such seed hosts lead to a proxy.
bool JoinsThroughVacantSeeds(const CheckInput& in) {
  const NodeView& last = *std::ranges::min_element(in.world.cluster.nodes, {}, &NodeView::uptime);
  const std::vector<Address> seeds = SeedsOf(StartedWith(in, last, kSeedHosts));
  return !seeds.empty() &&
         std::ranges::all_of(seeds, [&](const Address& seed) { return IsVacant(in, last, seed); });
}

// What follows the setting's name; empty if a seed host may be another node.
std::string WhyFindsNobody(const CheckInput& in, const Match& match) {
  const std::vector<Address> seeds = SeedsOf(NextSetting(in, match, kSeedHosts));
  const auto is_settings_file = [](const std::string& file) {
    return file.ends_with("/opensearch.yml");
  };
  if (seeds.empty() || !NextSetting(in, match, "discovery.seed_providers").empty() ||
      (match.service->comparison &&
       std::ranges::any_of(match.service->comparison->edited_files, is_settings_file)))
    return "";
  const auto is_itself = [&](const Address& seed) { return IsItself(in, match, seed); };
  if (std::ranges::all_of(seeds, is_itself)) return "lists only the node itself";
  const auto is_useless = [&](const Address& seed) {
    return is_itself(seed) || IsVacant(in, *match.node, seed);
  };
  return std::ranges::all_of(seeds, is_useless) && !JoinsThroughVacantSeeds(in)
             ? "has no address of another node"
             : "";
}

// Another node that may be cluster manager: the one to be found.
const NodeView* AnotherManager(const CheckInput& in, const NodeView& self) {
  for (const NodeView& node : in.world.cluster.nodes) {
    if (node.id != self.id && node.ManagerEligible()) return &node;
  }
  return nullptr;
}

Finding RunP34(const CheckInput& in) {
  std::vector<Problem> problems;
  for (const Match& match : in.matches) {
    if (match.node == nullptr || match.service == nullptr) continue;
    const NodeView* other = AnotherManager(in, *match.node);
    const std::vector<std::string>& asked = in.request.members;
    const bool stays = !asked.empty() && std::ranges::count(asked, match.Name()) == 0;
    const std::string why = other == nullptr || stays ? "" : WhyFindsNobody(in, match);
    if (why.empty()) continue;
    problems.push_back({match.Name() + " would not discover other nodes: " + kSeedHosts + " " +
                            why + " (" + NextSetting(in, match, kSeedHosts) + ")",
                        "in " + std::string(kSeedHosts) + " of " + match.Name() +
                            ", list the other cluster managers, such as " + other->name + " at " +
                            other->transport_address});
  }
  if (!problems.empty()) return BlockOf(problems);
  return Pass("each node has a seed host that may be another node");
}

}  // namespace

Check P34() {
  return {.id = "P34",
          .title = "Discovery seed hosts",
          .asks =
              "discovery.seed_hosts in the resolved configuration of each node, or in GET "
              "_nodes/settings",
          .relies_on = {.containers = true, .nodes = true, .settings = true},
          .repeat = Repeat::kAfterDelay,
          .run = &RunP34};
}

}  // namespace drover::rollout
