#include <algorithm>

#include "controller/attention/rules.h"

namespace drover::attention {

void AddDashboardsItems(const State& state, Result* result) {
  for (const auto& [name, cluster] : state.clusters) {
    const auto mismatch =
        std::ranges::find(cluster.dashboards, false, &rollout::DashboardsMismatch::only_patch);
    if (mismatch == cluster.dashboards.end() || !cluster.sample) continue;
    // An upgrade changes Dashboards last.
    const auto was_open = [at = cluster.sample->at](const pb::Rollout& rollout) {
      return !rollout.has_ended_at() || at < ToTime(rollout.ended_at());
    };
    if (std::ranges::any_of(cluster.rollouts, was_open)) continue;
    const ItemText text{"cluster " + name + " dashboards",
                        name + " has a Dashboards of another version", mismatch->text,
                        mismatch->command};
    AddItem(pb::ATTENTION_KIND_CLUSTER_DASHBOARDS_VERSION, pb::SEVERITY_WARNING, text, Time(),
            result)
        .add_clusters(name);
  }
}

}  // namespace drover::attention
