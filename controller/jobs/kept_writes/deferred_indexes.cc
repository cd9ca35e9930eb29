#include "controller/jobs/kept_writes/deferred_indexes.h"

#include <algorithm>
#include <functional>
#include <string>
#include <vector>

#include "controller/jobs/kept_writes/closed_index.h"
#include "controller/jobs/kept_writes/shard_copy.h"
#include "controller/rollout/rollback/planned_copy.h"

namespace drover::jobs {
namespace {

// In documents of this size: what is worth deferring.
constexpr uint64_t kUsualDocumentBytes = 2'000, kLeastDeferred = 10'000;

// Each operation has left a document, and none has replaced one of the backup.
StatusOr<bool> WasOnlyAppendedTo(opensearch::RestClient& node, opensearch::RestClient& live,
                                 const std::string& name, const ChangedShard& shard) {
  const uint64_t mark = shard.backup.operations;
  DROVER_ASSIGN_OR_RETURN(const uint64_t added, CountChanged(node, name, shard.shard, mark));
  if (added != shard.retained.operations - mark) return false;
  if (mark == 0) return true;
  DROVER_ASSIGN_OR_RETURN(const uint64_t all, CountChanged(node, name, shard.shard, 0));
  DROVER_ASSIGN_OR_RETURN(const uint64_t restored, CountChanged(live, name, shard.shard, 0));
  DROVER_ASSIGN_OR_RETURN(const uint64_t later, CountChanged(live, name, shard.shard, mark));
  return all - added == restored - later;
}

StatusOr<bool> MayBeDeferred(const BothClusters& both, const std::string& name) {
  const IndexWork& work = both.plan.indexes.at(name);
  const IndexDefinition& index = both.retained.indexes.at(name);
  const auto next = both.retained.indexes.upper_bound(name);
  const bool has_rolled_over = !index.stream.empty() && next != both.retained.indexes.end() &&
                               next->second.stream == index.stream;
  if (!both.retained.metadata_blocks.empty()) return false;  // they would stop the later copy
  if (work.replaces || has_rolled_over || WithoutObstacles(index).settings != index.settings)
    return false;
  for (const auto& alias : index.aliases.items()) {
    DROVER_ASSIGN_OR_RETURN(const nlohmann::json holders, HoldersOfAlias(both.live, alias.key()));
    const bool takes_it_over = std::ranges::any_of(holders.items(), [&](const auto& holder) {
      return !both.retained.HoldersOf(alias.key()).contains(holder.key());
    });
    if (takes_it_over || both.present.marks.indexes.contains(alias.key())) return false;
  }
  for (const ChangedShard& shard : work.shards) {
    DROVER_ASSIGN_OR_RETURN(const NodeAccess access, both.nodes.Open(shard.node, name));
    DROVER_ASSIGN_OR_RETURN(const auto node, access(/*has_failed=*/false));
    DROVER_ASSIGN_OR_RETURN(const bool appended, WasOnlyAppendedTo(*node, both.live, name, shard));
    if (!appended) return false;
  }
  return true;
}

}  // namespace

std::vector<std::string> ChooseDeferred(const BothClusters& both, std::vector<std::string> names) {
  const auto cost = [&both](const std::string& name) {
    const IndexWork& work = both.plan.indexes.at(name);
    return std::max(work.documents, work.bytes / kUsualDocumentBytes);
  };
  std::ranges::sort(names, std::greater(), cost);
  uint64_t left = 0;
  for (const std::string& name : names) left += cost(name);
  std::vector<std::string> deferred;
  for (const std::string& name : names) {
    if (left <= rollout::kMostWhileClosed || cost(name) < kLeastDeferred) break;
    if (!MayBeDeferred(both, name).value_or(false)) continue;
    deferred.push_back(name);
    left -= cost(name);
  }
  return deferred;
}

}  // namespace drover::jobs
