// What the copy of a rollback's writes does to the simulated cluster.
#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "tests/simulation/sim_cluster.h"

namespace drover::simulation {

rollout::WriteMarks SimCluster::Marks() const {
  rollout::WriteMarks marks{.is_read = HasManager()};
  if (!marks.is_read) return marks;
  for (const Shard& shard : shards_) {
    rollout::IndexMarks& index = marks.indexes[shard.index];
    index.uuid = shard.uuid;
    index.created = static_cast<uint64_t>(ToUnixMillis(shard.created_at));
    index.shards.push_back(HasStartedPrimary(shard)
                               ? rollout::ShardMark{shard.documents.size(), 1, shard.history}
                               : rollout::ShardMark());
  }
  return marks;
}

std::optional<rollout::CopyResult> SimCluster::CopyWrites(const std::map<int, Volume>& retained,
                                                          const std::string& uuid, bool mirrors) {
  const auto is_starting = [](const Shard& shard) {
    return !shard.failed && !shard.phantom && !HasStartedPrimary(shard) &&
           std::ranges::count(shard.copies, rollout::ShardState::kInitializing, &Copy::state) > 0;
  };
  if (!HasManager() || std::ranges::any_of(shards_, is_starting)) return std::nullopt;
  // A node has only the shards that it was given.
  std::map<std::string, const Shard*> newest;
  const State* last = nullptr;
  for (const auto& [node, volume] : retained) {
    if (volume.state == nullptr) continue;
    if (last == nullptr || last->version < volume.state->version) last = volume.state.get();
    for (const Shard& shard : volume.state->shards) {
      const Shard*& known = newest[shard.Name()];
      if (shard.in_sync.contains(node) &&
          (known == nullptr || known->documents.size() < shard.documents.size()))
        known = &shard;
    }
  }
  rollout::CopyResult copy;
  if (last == nullptr) return copy;
  // A restore from the snapshot keeps the time at which an index was created.
  const auto is_retained = [last](const Shard& shard) {
    return std::ranges::any_of(last->shards, [&shard](const Shard& one) {
      return one.index == shard.index && one.created_at == shard.created_at;
    });
  };
  if (mirrors && last->uuid != uuid && std::ranges::none_of(shards_, is_retained)) {
    if (!last->shards.empty())
      copy = {.losses = {{"", "it is of a cluster that has started empty"}}};
    return copy;
  }
  for (const Shard& wanted : last->shards) {
    const Shard* source = newest[wanted.Name()];
    if (source == nullptr) {
      if (!wanted.is_new) copy.losses.push_back({wanted.index, "no node has a copy of a shard"});
      continue;
    }
    if (!Indexes().contains(wanted.index)) CreateIndex(wanted.index, wanted.replicas);
    for (const Document id : source->documents) {
      const auto has_it = [&](const Shard& one) {
        return one.index == wanted.index && std::ranges::count(one.documents, id) > 0;
      };
      if (std::ranges::any_of(shards_, has_it)) continue;
      Shard* target = ShardFor(wanted.index, id);
      if (rejects_copy && copy.copied > 0) {
        copy.losses.push_back({wanted.index, "the older version has rejected writes", 1});
        break;
      }
      if (target == nullptr) {
        copy.losses.push_back({wanted.index, "a primary shard is not active", 0, true});
        break;
      }
      target->documents.push_back(id);
      ++target->new_writes;
      ++copy.copied;
      if (std::ranges::count(copy.finished, wanted.index) == 0)
        copy.finished.push_back(wanted.index);
    }
  }
  for (const std::string& index : Indexes()) {
    if (mirrors && std::ranges::count(last->shards, index, &Shard::index) == 0) DeleteIndex(index);
  }
  return copy;
}

}  // namespace drover::simulation
