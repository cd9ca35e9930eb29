#include <algorithm>

#include "controller/attention/rules.h"
#include "controller/model/version.h"

namespace drover::attention {

void AddHeldBackItems(const State& state, Result* result) {
  for (const auto& [name, cluster] : state.clusters) {
    const std::string key = "held back " + cluster.rejected_by;
    if (!cluster.sample || state.closed.contains(key)) continue;
    const auto runs = rollout::ParseVersion(cluster.sample->version);
    const auto patch = rollout::ParseVersion(cluster.rejected_patch);
    if (!runs || !patch || *runs >= *patch) continue;
    // An open rollout has its own item, or is installing a release.
    const auto was_open = [at = cluster.sample->at](const pb::Rollout& rollout) {
      return !rollout.has_ended_at() || at < ToTime(rollout.ended_at());
    };
    if (std::ranges::any_of(cluster.rollouts, was_open)) continue;
    const ItemText text{"cluster " + name + " patch", name + " is held back on " + runs->ToString(),
                        "the upgrade to " + cluster.rejected_patch +
                            " failed or was rolled back, so --to patch waits for a newer release",
                        "drover rollout show " + cluster.rejected_by};
    pb::AttentionItem& item =
        AddItem(pb::ATTENTION_KIND_CLUSTER_HELD_BACK, pb::SEVERITY_WARNING, text, Time(), result);
    item.add_clusters(name);
    AllowDismissal(key, &item, result);
  }
}

}  // namespace drover::attention
