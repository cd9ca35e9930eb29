#include <algorithm>

#include "controller/attention/rules.h"

namespace drover::attention {
namespace {

// The rollout that has started it has an item for that, until it is dismissed.
bool IsProblemOfRollout(const State& state, const Cluster& cluster, const std::string& place) {
  return !cluster.rollouts.empty() &&
         !state.closed.contains("rollout " + cluster.rollouts.front().id() + " stack") &&
         std::ranges::any_of(cluster.rollouts.front().problems(),
                             [&place](const pb::StackProblem& one) {
                               return one.service().host() + "/" + one.service().project() + "/" +
                                          one.service().service() ==
                                      place;
                             });
}

}  // namespace

void AddDashboardsItems(const State& state, Result* result) {
  for (const auto& [name, cluster] : state.clusters) {
    if (!cluster.sample) continue;
    // An upgrade changes Dashboards last.
    const auto was_open = [at = cluster.sample->at](const pb::Rollout& rollout) {
      return !rollout.has_ended_at() || at < ToTime(rollout.ended_at());
    };
    if (std::ranges::any_of(cluster.rollouts, was_open)) continue;
    for (const rollout::DashboardsFault& fault : cluster.dashboards_faults) {
      if (IsProblemOfRollout(state, cluster, fault.place)) continue;
      const ItemText text{
          "cluster " + name + " dashboards " + fault.place, name + ": " + fault.summary,
          fault.cause + (fault.cause.empty() ? "" : "\n") + fault.remedy, fault.command};
      AddItem(pb::ATTENTION_KIND_CLUSTER_DASHBOARDS_UNHEALTHY,
              fault.is_starting ? pb::SEVERITY_UNKNOWN : pb::SEVERITY_WARNING, text, Time(), result)
          .add_clusters(name);
    }
    const auto mismatch =
        std::ranges::find(cluster.dashboards, false, &rollout::DashboardsMismatch::only_patch);
    if (mismatch == cluster.dashboards.end()) continue;
    const ItemText text{"cluster " + name + " dashboards",
                        name + " has a Dashboards of another version", mismatch->text,
                        mismatch->command};
    AddItem(pb::ATTENTION_KIND_CLUSTER_DASHBOARDS_VERSION, pb::SEVERITY_WARNING, text, Time(),
            result)
        .add_clusters(name);
  }
}

}  // namespace drover::attention
