#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "controller/model/local_host.h"
#include "controller/model/restart_command.h"
#include "controller/rollout/checks/calls.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/zones.h"

namespace drover::rollout {
namespace {

constexpr char kAwareness[] = "cluster.routing.allocation.awareness.attributes";

using Members = std::vector<const Match*>;

std::vector<std::string> NamesOf(const Members& members) {
  std::vector<std::string> names;
  for (const Match* match : members) names.push_back(match->Name());
  return names;
}

// The value that all of them have of a node attribute; empty where they do not share one.
std::string SharedValue(const Members& members, const std::string& attribute) {
  std::string shared;
  for (const Match* match : members) {
    if (match->node == nullptr) return "";
    const std::string value = AttributeOf(*match->node, attribute);
    if (value.empty() || (!shared.empty() && shared != value)) return "";
    shared = value;
  }
  return shared;
}

// Whether the cluster spreads copies over an attribute that is the same on all of them.
bool AreKeptApart(const ClusterObservation& cluster, const Members& members) {
  const std::vector<std::string> attributes = AwarenessAttributes(cluster);
  return std::any_of(attributes.begin(), attributes.end(), [&](const std::string& attribute) {
    return !SharedValue(members, attribute).empty();
  });
}

std::string SpreadRemedy(const CheckInput& in, size_t hosts) {
  if (hosts < 2) return "run nodes on more than one host";
  return "to spread shard copies across hosts, set node.attr.host=HOST in each service's "
         "environment, run " +
         RestartCommand(in.spec) + ", then " +
         PutClusterSettings("persistent", {{kAwareness, "host"}});
}

void AddPolicies(const CheckInput& in, std::vector<Problem>* notes) {
  std::vector<std::string> without, unknown;
  for (const Match& match : in.matches) {
    if (match.service == nullptr || !match.service->container) continue;
    const std::string& policy = match.service->container->restart_policy;
    const std::string name = IsOnLocalHost(in.spec) ? match.spec->service : match.Name();
    if (policy.empty()) unknown.push_back(name);
    if (policy == "no") without.push_back(name);
  }
  if (!without.empty()) {
    notes->push_back({"no restart policy: " + Join(without) +
                          (without.size() == 1 ? " stays down when its" : " stay down when their") +
                          " host or Engine restarts",
                      "set restart: unless-stopped in the Compose file"});
  }
  if (!unknown.empty()) {
    notes->push_back({"the restart policy of " + Join(unknown) + " is not known",
                      "check it with docker inspect"});
  }
}

Finding RunP28(const CheckInput& in) {
  std::vector<Problem> notes;
  AddPolicies(in, &notes);
  if (in.spec.service) {
    return notes.empty() ? Pass("each node has a restart policy") : WarnOf(notes);
  }
  std::map<std::string, Members> by_host;
  for (const Match& match : in.matches) by_host[match.spec->host].push_back(&match);
  for (const auto& [host, members] : by_host) {
    if (members.size() < 2 || AreKeptApart(in.world.cluster, members)) continue;
    notes.push_back({Join(NamesOf(members)) + " share host " + host +
                         ": they can fail together, and may hold copies of the same shard",
                     SpreadRemedy(in, by_host.size())});
  }
  if (!notes.empty()) return WarnOf(notes);
  return Pass(
      "each node has a restart policy, and no nodes that share a host hold all copies of a shard");
}

}  // namespace

Check P28() {
  return {
      .id = "P28",
      .title = "Restart policies and shared hosts",
      .asks =
          "the restart policy and host of each container; shard allocation awareness attributes",
      .needs_cluster = false,
      .of_services = true,
      .relies_on = {.containers = true},
      .repeat = Repeat::kOnce,
      .run = &RunP28};
}

}  // namespace drover::rollout
