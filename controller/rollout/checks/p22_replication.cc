#include <algorithm>
#include <string>
#include <vector>

#include "controller/rollout/checks/checks.h"

namespace drover::rollout {
namespace {

bool IsFollower(const IndexView& index) {
  return std::any_of(index.settings.begin(), index.settings.end(), [](const auto& setting) {
    return setting.first.starts_with("index.plugins.replication.follower.");
  });
}

Finding RunP22(const CheckInput& in) {
  int followers = 0;
  for (const IndexView& index : in.world.cluster.indices) followers += IsFollower(index) ? 1 : 0;
  const StatusOr<int>& replicated = in.world.cluster.replicated_indices;
  if (!replicated.ok()) {
    const bool denied = FaultOf(replicated.status()) == AccessFault::kPermission;
    return NotChecked(
        "it is not known whether other clusters follow this one: " + Message(replicated.status()),
        std::string(denied
                        ? "add the index permission indices:admin/plugins/replication/index/stats "
                          "to the role of Drover's user; "
                        : "") +
            "if other clusters follow this one, upgrade them first");
  }
  const int leaders = *replicated;
  if (followers > 0 && leaders > 0) {
    return Warn("the cluster is both a replication follower (" + std::to_string(followers) +
                    " indexes) and a leader (" + std::to_string(leaders) + ")",
                "stop replication in one direction, then upgrade the follower cluster first");
  }
  if (leaders > 0) {
    return Warn(std::to_string(leaders) + " indexes are replicated to a follower cluster",
                "upgrade the follower clusters before this one");
  }
  if (followers > 0) {
    return Pass("the cluster is a replication follower (" + std::to_string(followers) +
                " indexes), so it can be upgraded before its leaders");
  }
  return Pass("no cross-cluster replication seen");
}

}  // namespace

Check P22() {
  return {
      .id = "P22",
      .title = "Cross-cluster replication",
      .asks = "index.plugins.replication of every index, GET _plugins/_replication/leader_stats",
      .last_in_wave = true,
      .repeat = Repeat::kOnce,
      .run = &RunP22};
}

}  // namespace drover::rollout
