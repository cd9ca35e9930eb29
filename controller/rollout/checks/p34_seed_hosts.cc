#include <algorithm>
#include <set>
#include <string>
#include <vector>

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
  std::string word;
  const bool list = value.starts_with('[') && value.find("]:") == std::string::npos;
  for (const char c : value + ",") {
    const bool around = c == ' ' || c == '"' || c == '\'' || (list && (c == '[' || c == ']'));
    if (around) continue;
    if (c != ',') {
      word += c;
    } else if (!word.empty()) {
      seeds.push_back(Split(std::exchange(word, "")));
    }
  }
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

bool FindsNobody(const CheckInput& in, const Match& match) {
  const std::vector<Address> seeds = SeedsOf(NextSetting(in, match, kSeedHosts));
  const std::set<std::string> names = NamesOf(in, match);
  const bool other_ways = !StartedWith(in, *match.node, "discovery.seed_providers").empty();
  return !seeds.empty() && !other_ways &&
         std::all_of(seeds.begin(), seeds.end(), [&](const Address& seed) {
           return (IsLocal(seed.host) || names.contains(seed.host)) &&
                  !MeansAnother(in, *match.node, seed);
         });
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
    if (other == nullptr || !FindsNobody(in, match)) continue;
    problems.push_back(
        {match.Name() + " would not discover other nodes: " + kSeedHosts +
             " lists only the node itself (" + NextSetting(in, match, kSeedHosts) + ")",
         "in " + std::string(kSeedHosts) + " of " + match.Name() +
             ", also list the other cluster managers, " + other->name + " for example"});
  }
  if (!problems.empty()) return BlockOf(problems);
  return Pass("every node can discover the others after a restart");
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
