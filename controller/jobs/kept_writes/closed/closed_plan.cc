#include "controller/jobs/kept_writes/closed/closed_plan.h"

#include <algorithm>
#include <iterator>
#include <ranges>

#include "controller/jobs/kept_writes/closed_index.h"
#include "controller/opensearch/parse/json_access.h"
#include "controller/rollout/planning/snapshots/restore.h"

namespace drover::jobs {
namespace {

using Names = std::vector<std::string>;

// Whether the index of that name is the backup's. A restore keeps the creation date.
bool IsOfBackup(const std::string& name, const rollout::WriteMarks& backup,
                const rollout::WriteMarks& now) {
  return backup.indexes.contains(name) && now.indexes.contains(name) &&
         backup.indexes.at(name).created == now.indexes.at(name).created;
}

const nlohmann::json& Tombstones(const RetainedState& retained) {
  return opensearch::At(retained.metadata, {"index-graveyard", "tombstones"});
}

bool HasTombstone(const RetainedState& retained, const char* field, const std::string& value) {
  const nlohmann::json& all = Tombstones(retained);
  return std::any_of(all.begin(), all.end(), [&](const nlohmann::json& one) {
    return opensearch::At(one, {"index", field}) == value;
  });
}

// Then it need not be deleted, and a copy that breaks off leaves no less than the backup.
bool CanOverwrite(const std::string& name, const rollout::WriteMarks& backup,
                  const RetainedState& retained, const LiveState& live) {
  if (!IsOfBackup(name, backup, live.marks) || !IsOfBackup(name, backup, retained.marks) ||
      !live.indexes.contains(name))
    return false;
  for (size_t i = 0; i < backup.indexes.at(name).shards.size(); ++i) {
    if (!live.started.contains({name, i})) return false;
  }
  return UnmappedFields(live.indexes.at(name), retained.indexes.at(name)).empty();
}

bool IsNameTaken(const IndexDefinition& index, const ClosedPlan& plan, const LiveState& live) {
  const std::string& name = index.stream.empty() ? index.name : index.stream;
  return std::ranges::any_of(live.indexes, [&](const auto& one) {
    return one.first == name || one.second.aliases.contains(name) ||
           (one.second.stream == name &&
            (index.stream.empty() || plan.replaced_streams.contains(name)));
  });
}

// Whether it has all that the marks say.
bool ContinuesFromMarks(const std::string& name, const rollout::WriteMarks& backup,
                        const LiveState& live) {
  if (!IsOfBackup(name, backup, live.marks)) return false;
  const std::vector<rollout::ShardMark>& shards = backup.indexes.at(name).shards;
  for (size_t i = 0; i < shards.size(); ++i) {
    if (!live.started.contains({name, i}) ||
        live.marks.Of(name, i).operations < shards[i].operations)
      return false;
  }
  return true;
}

// The marks of those indexes that both sides continue.
rollout::WriteMarks SharedMarks(const rollout::WriteMarks& backup, const RetainedState& retained,
                                const LiveState& live) {
  const std::map<std::string, ChangedIndex> changes = ChooseShards(backup, retained.nodes);
  rollout::WriteMarks shared = backup;
  std::erase_if(shared.indexes, [&](const auto& one) {
    const std::string& name = one.first;
    return !retained.marks.indexes.contains(name) ||
           retained.marks.indexes.at(name).uuid != one.second.uuid ||
           (changes.contains(name) && changes.at(name).is_rewound) ||
           !ContinuesFromMarks(name, backup, live);
  });
  return shared;
}

// By data stream, the oldest first.
std::map<std::string, Names> BackingByStream(const RetainedState& retained) {
  std::map<std::string, Names> streams;
  for (const auto& [name, index] : retained.indexes) {
    if (!index.stream.empty()) streams[index.stream].push_back(name);
  }
  return streams;
}

// Only a rollover adds a backing index, and only the newest takes new documents.
bool MustReplaceStream(const Names& wanted, const Names& present, const rollout::WriteMarks& backup,
                       const RetainedState& retained, const LiveState& live) {
  const auto cannot_follow = [&](const std::string& name) {
    if (!live.marks.indexes.contains(name)) return name < present.back();
    // The stream has rolled over while its nodes were backed up.
    if (name != present.back() && DocumentsOf(name, live) < DocumentsOf(name, retained))
      return true;
    return IsOfBackup(name, backup, live.marks) && !CanOverwrite(name, backup, retained, live);
  };
  return !present.empty() &&
         (present.back() > wanted.back() || std::ranges::any_of(wanted, cannot_follow));
}

void EstimateSize(const std::string& name, const RetainedState& retained, IndexWork* work) {
  for (const ChangedShard& shard : work->shards) {
    const auto& sizes = retained.nodes[shard.node].sizes;
    const auto size = sizes.find({name, shard.shard});
    if (size == sizes.end()) continue;
    work->documents += std::min(shard.retained.operations - shard.backup.operations, size->second);
  }
}

}  // namespace

bool WasDeleted(const std::string& name, const rollout::WriteMarks& backup,
                const RetainedState& retained) {
  constexpr size_t kMostTombstones = 500;  // the default of cluster.indices.tombstones.size
  // A restore from a snapshot has given the indexes other UUIDs, in a cluster without a past.
  const auto keeps_uuid = [&retained](const auto& one) {
    const auto now = retained.marks.indexes.find(one.first);
    return (now != retained.marks.indexes.end() && now->second.uuid == one.second.uuid) ||
           HasTombstone(retained, "index_uuid", one.second.uuid);
  };
  if (Tombstones(retained).size() >= kMostTombstones ||
      (!backup.indexes.empty() && std::ranges::none_of(backup.indexes, keeps_uuid)))
    return true;
  // The backup also has the indexes that were created after its marks.
  return backup.indexes.contains(name)
             ? HasTombstone(retained, "index_uuid", backup.indexes.at(name).uuid)
             : HasTombstone(retained, "index_name", name);
}

bool IsOtherCluster(const rollout::WriteMarks& backup, const RetainedState& retained) {
  const auto was_there = [&](const auto& one) {
    return IsOfBackup(one.first, backup, retained.marks) ||
           HasTombstone(retained, "index_uuid", one.second.uuid);
  };
  return !backup.indexes.empty() && std::ranges::none_of(backup.indexes, was_there);
}

uint64_t DocumentsOf(const std::string& index, const LiveState& live) {
  uint64_t count = 0;
  for (auto it = live.sizes.lower_bound({index, 0});
       it != live.sizes.end() && it->first.first == index; ++it)
    count += it->second;
  return count;
}

std::optional<uint64_t> DocumentsOf(const std::string& index, const RetainedState& retained) {
  const rollout::IndexMarks& marks = retained.marks.indexes.at(index);
  uint64_t count = 0;
  for (size_t shard = 0; shard < marks.shards.size(); ++shard) {
    const std::optional<size_t> node = NewestCopy(retained.nodes, {index, shard}, marks.uuid);
    if (!node || !retained.nodes[*node].sizes.contains({index, shard})) return std::nullopt;
    count += retained.nodes[*node].sizes.at({index, shard});
  }
  return count;
}

std::optional<uint64_t> OtherCount(const std::string& index, const RetainedState& retained,
                                   const LiveState& live) {
  const std::optional<uint64_t> had = DocumentsOf(index, retained);
  return had == DocumentsOf(index, live) ? std::nullopt : had;
}

ClosedPlan PlanClosedCopy(const rollout::WriteMarks& backup, const RetainedState& retained,
                          const LiveState& live) {
  ClosedPlan plan;
  rollout::WriteMarks shared = SharedMarks(backup, retained, live);
  Names present;
  std::ranges::copy(live.marks.indexes | std::views::keys, std::back_inserter(present));
  for (const auto& [stream, wanted] : BackingByStream(retained)) {
    if (!MustReplaceStream(wanted, rollout::BackingIndices(stream, present), backup, retained,
                           live))
      continue;
    plan.replaced_streams.insert(stream);
    for (const std::string& name : wanted) shared.indexes.erase(name);
  }
  std::map<std::string, ChangedIndex> changes = ChooseShards(shared, retained.nodes);
  for (const auto& [name, marks] : retained.marks.indexes) {
    if (!retained.IsCopied(name)) continue;
    // A searchable snapshot cannot change, and a temporary node cannot open it.
    if (opensearch::At(retained.indexes.at(name).settings, {"index.store.type"}) ==
            "remote_snapshot" &&
        IsOfBackup(name, backup, live.marks) && backup.indexes.at(name).uuid == marks.uuid)
      continue;
    const IndexDefinition& index = retained.indexes.at(name);
    const bool is_shared = shared.indexes.contains(name);
    if (is_shared && !changes.contains(name) &&
        shared.indexes.at(name).revision == marks.revision &&
        live.marks.indexes.at(name).revision >= marks.revision && live.indexes.contains(name) &&
        Differences(index, live.indexes.at(name)).empty())
      continue;
    IndexWork& work = plan.indexes[name] = {changes[name].shards, changes[name].gap};
    work.lacks_marks = !is_shared && !plan.replaced_streams.contains(index.stream) &&
                       CanOverwrite(name, backup, retained, live);
    work.is_whole = !is_shared && !work.lacks_marks;
    work.replaces = work.is_whole && IsNameTaken(index, plan, live);
    EstimateSize(name, retained, &work);
  }
  return plan;
}

}  // namespace drover::jobs
