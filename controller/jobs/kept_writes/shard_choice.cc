#include "controller/jobs/kept_writes/shard_choice.h"

#include <algorithm>
#include <optional>
#include <tuple>
#include "controller/rollout/writes/unkept_history.h"

namespace drover::jobs {
namespace {

// `before` is null if the backup lacks that index.
ChangedIndex ChangesOf(const std::string& name, const rollout::IndexMarks& index,
                       const rollout::IndexMarks* before,
                       const std::vector<RetainedContents>& nodes) {
  ChangedIndex changed{.is_system = !IsCopiedWhole(name, index)};
  for (size_t shard = 0; shard < index.shards.size(); ++shard) {
    const std::optional<size_t> newest = NewestCopy(nodes, {name, shard}, index.uuid);
    const rollout::ShardMark mark =
        before == nullptr ? rollout::ShardMark() : before->shards.at(shard);
    const size_t node = newest.value_or(0);
    const rollout::ShardMark retained = nodes[node].marks.Of(name, shard);
    const uint64_t operations = retained.operations;
    if (newest && !mark.history.empty() && retained.history != mark.history) {
      changed.is_rewound = true;
      changed.gap = "it was restored from a snapshot after the backup, or its shard " +
                    std::to_string(shard) + " was given an empty or outdated primary";
    } else if (!newest || operations < mark.operations) {
      changed.gap = "no node has retained a current copy of shard " + std::to_string(shard);
    } else if (operations > mark.operations || (before == nullptr && shard == 0)) {
      changed.shards.push_back({shard, node, mark, retained});
    }
  }
  return changed;
}

}  // namespace

bool IsAuditLog(const std::string& index) {
  return index.starts_with("security-auditlog-") ||
         index.starts_with(".ds-opensearch-security-auditlog-");
}

bool IsCopiedWhole(const std::string& name, const rollout::IndexMarks& index) {
  return !IsSystemIndex(name, index) || IsAuditLog(name);
}

std::optional<size_t> NewestCopy(const std::vector<RetainedContents>& nodes,
                                 const opensearch::ShardOfIndex& shard, const std::string& uuid) {
  std::optional<std::tuple<uint64_t, uint64_t, size_t>> newest;  // term, operations, node
  for (size_t node = 0; node < nodes.size(); ++node) {
    if (!nodes[node].started.contains(shard)) continue;
    const rollout::IndexMarks& own = nodes[node].marks.indexes.at(shard.first);
    if (own.uuid != uuid) continue;
    const rollout::ShardMark& mark = own.shards[shard.second];
    newest = std::max(newest, std::optional(std::tuple(mark.term, mark.operations, node)));
  }
  return newest ? std::optional(std::get<2>(*newest)) : std::nullopt;
}

void DropOutdatedCopies(size_t newest, std::vector<RetainedContents>* nodes) {
  for (RetainedContents& node : *nodes) {
    std::erase_if(node.started, [&](const opensearch::ShardOfIndex& shard) {
      return !(*nodes)[newest].in_sync.contains(node.allocations[shard]);
    });
  }
}

std::map<std::string, ChangedIndex> ChooseShards(const rollout::WriteMarks& backup,
                                                 const std::vector<RetainedContents>& nodes) {
  std::map<std::string, const rollout::IndexMarks*> latest;
  for (const RetainedContents& node : nodes) {
    for (const auto& [name, index] : node.marks.indexes) {
      const auto has_deleted_it = [&uuid = index.uuid](const RetainedContents& one) {
        return one.deleted.contains(uuid);
      };
      if (std::ranges::none_of(nodes, has_deleted_it) &&
          (!latest.contains(name) || latest[name]->created < index.created))
        latest[name] = &index;
    }
  }
  std::map<std::string, ChangedIndex> changes;
  for (const auto& [name, index] : backup.indexes) {
    if (!latest.contains(name))
      changes[name] = {.is_deleted = true, .is_system = !IsCopiedWhole(name, index)};
  }
  for (const auto& [name, index] : latest) {
    const auto before = backup.indexes.find(name);
    const bool is_same = before != backup.indexes.end() && before->second.uuid == index->uuid;
    ChangedIndex changed = ChangesOf(name, *index, is_same ? &before->second : nullptr, nodes);
    if (!changed.shards.empty() || !changed.gap.empty()) changes[name] = std::move(changed);
  }
  return changes;
}

}  // namespace drover::jobs
