#include "controller/rollout/returning/join_rules.h"

#include <algorithm>

#include "controller/rollout/rollback/rollback.h"

namespace drover::rollout {

std::string JoinRefusal(const ClusterObservation& cluster, const Version& version) {
  if (const std::string index = NewerIndex(cluster, version.ToString()); !index.empty())
    return "the index " + index + " was created by a newer version";
  const bool are_all_newer = std::ranges::all_of(cluster.nodes, [&](const NodeView& node) {
    return ParseVersion(node.version).value_or(version).major > version.major;
  });
  return are_all_newer && !cluster.nodes.empty() ? "all other nodes run a newer major version" : "";
}

}  // namespace drover::rollout
