#include "controller/attention/drains.h"

#include <algorithm>

#include "controller/attention/rules.h"

namespace drover::attention {

void AddToDrains(const pb::Rollout& rollout, DrainsByHost* drains) {
  if (!rollout.has_drain() || rollout.has_ended_at()) return;
  const pb::Drain& part = rollout.drain();
  const auto [found, is_new] = drains->try_emplace(part.host(), part);
  if (is_new) return;
  pb::Drain& all = found->second;
  pb::Drain merged = part.state() > all.state() ? part : all;
  const pb::Drain& other = part.state() > all.state() ? all : part;
  merged.mutable_clusters()->MergeFrom(other.clusters());
  merged.mutable_running()->MergeFrom(other.running());
  std::sort(merged.mutable_clusters()->begin(), merged.mutable_clusters()->end());
  all = merged;
}

DrainsByHost DrainsOf(const State& state) {
  DrainsByHost drains;
  for (const auto& [name, cluster] : state.clusters) {
    for (const pb::Rollout& rollout : cluster.rollouts) AddToDrains(rollout, &drains);
  }
  return drains;
}

std::string DrainTitle(const pb::Drain& drain) {
  return (drain.action().empty() ? "drain" : drain.action()) + " of " + drain.host();
}

void AddDrainItems(const State& state, Result* result) {
  for (const auto& [host, drain] : DrainsOf(state)) {
    if (drain.state() != pb::DRAIN_STATE_OVERDUE) continue;
    const ItemText text{"drain " + host, "the nodes on " + host + " are still held down",
                        drain.detail(), "drover host undrain " + host};
    auto& item = AddItem(pb::ATTENTION_KIND_HOST_HOLD_OVERDUE, pb::SEVERITY_CRITICAL, text,
                         ToTime(drain.drained_at()), result);
    item.set_host(host);
    *item.mutable_clusters() = drain.clusters();
  }
}

}  // namespace drover::attention
