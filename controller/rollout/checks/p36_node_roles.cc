#include <algorithm>
#include <string>
#include <vector>

#include "common/base/words.h"
#include "controller/rollout/checks/checks.h"

namespace drover::rollout {
namespace {

constexpr char kNodeRoles[] = "node.roles";
constexpr char kSearch[] = "search";
constexpr char kWarm[] = "warm";
// From here on `warm` serves searchable snapshots, and `search` only replicas for searches, on
// nodes that do nothing else (OpenSearch, DiscoveryNodeRole; OpenSearch#17573, #17620).
constexpr Version kWarmSince{3, 0, 0};

using Roles = std::vector<std::string>;

// "a, b" and ["a","b"].
Roles ParseRoles(const std::string& text) {
  Roles roles;
  std::string word;
  for (const char c : text + ",") {
    if (c == ',') {
      if (!word.empty()) roles.push_back(std::move(word));
      word.clear();
    } else if (std::string(" \"'[]").find(c) == std::string::npos) {
      word += c;
    }
  }
  return roles;
}

// Of the container that is made next: a variable comes before opensearch.yml, which is not seen.
Roles NextRoles(const Match& match) {
  if (match.service != nullptr) {
    const auto it = match.service->environment.find(kNodeRoles);
    if (it != match.service->environment.end()) return ParseRoles(it->second);
  }
  return match.node->roles;
}

std::string Exchanged(Roles roles, const std::string& from, const std::string& to) {
  std::replace(roles.begin(), roles.end(), from, to);
  return std::string(kNodeRoles) + "=" + Joined(roles, ",");
}

bool HasSearchableSnapshots(const ClusterObservation& cluster) {
  return std::any_of(cluster.indices.begin(), cluster.indices.end(), [](const IndexView& index) {
    const auto type = index.settings.find("index.store.type");
    return type != index.settings.end() && type->second == "remote_snapshot";
  });
}

Problem ProblemOf(const CheckInput& in, const Match& match, const Version& from,
                  const Version& to) {
  const Roles& roles = match.node->roles;
  const Roles next = NextRoles(match);
  const std::string where = " in the environment of " + Place(*match.spec);
  if (to < kWarmSince) {
    if (!std::ranges::contains(roles, kSearch) || std::ranges::contains(next, kSearch) ||
        !std::ranges::contains(next, kWarm))
      return {};
    return {match.Name() + " would start with the warm role, which " + to.ToString() +
                " does not support, and without the search role",
            "write " + Exchanged(next, kWarm, kSearch) + where + " until the upgrade to 3.x"};
  }
  if (from >= kWarmSince) return {};
  const bool mixed = std::ranges::contains(next, kSearch) && next.size() > 1;
  const bool loses_cache = std::ranges::contains(roles, kSearch) &&
                           !std::ranges::contains(next, kWarm) &&
                           HasSearchableSnapshots(in.world.cluster);
  if (!mixed && !loses_cache) return {};
  const std::string remedy = "write " + Exchanged(roles, kSearch, kWarm) + where +
                             ", and do not restart before the upgrade: " + from.ToString() +
                             " does not support the warm role";
  if (mixed) {
    return {match.Name() + " combines the search role with other roles (" + Joined(next, ",") +
                "): " + to.ToString() + " does not start with that combination",
            remedy};
  }
  return {match.Name() + " serves searchable snapshots with the search role: " + to.ToString() +
              " needs the warm role, and does not start if it finds their cache without that role",
          remedy};
}

Finding RunP36(const CheckInput& in) {
  const std::optional<Version> from = LowestVersion(in.world.cluster);
  const std::optional<Version> to =
      in.request.to_version.empty() ? from : ParseVersion(in.request.to_version);
  if (!from || !to) {
    return Block("the nodes' version cannot be read (GET _nodes)",
                 "check that the nodes are reachable");
  }
  std::vector<Problem> problems;
  for (const Match& match : in.matches) {
    if (match.node == nullptr) continue;
    Problem problem = ProblemOf(in, match, *from, *to);
    if (!problem.empty()) problems.push_back(std::move(problem));
  }
  if (!problems.empty()) return BlockOf(problems);
  return Pass("every node starts with roles that " + to->ToString() + " supports");
}

}  // namespace

Check P36() {
  return {.id = "P36",
          .title = "Node roles",
          .asks = "GET _nodes: the roles of each node; node.roles in the environment in Compose",
          .relies_on = {.containers = true, .nodes = true},
          .repeat = Repeat::kOnce,
          .run = &RunP36};
}

}  // namespace drover::rollout
