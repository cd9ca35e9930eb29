#include "controller/opensearch/snapshots/restorable.h"

#include <algorithm>
#include <ranges>
#include <set>

#include "common/base/words.h"
#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"

namespace drover::opensearch {
namespace {

using IndexNames = std::vector<std::string>;

std::string PathOf(const IndexNames& indexes) {
  return "/" +
         Joined(indexes | std::views::transform(Escape) | std::ranges::to<std::vector>(), ",");
}

// A snapshot takes all files of an earlier one if the shard has the same history, last sequence
// number and ID of its last force merge. This one merges nothing.
Status TouchShards(RestClient& client, const IndexNames& indexes) {
  DROVER_ASSIGN_OR_RETURN(
      const nlohmann::json answer,
      AskJson(client, {.method = "POST",
                       .path = PathOf(indexes) + "/_forcemerge?max_num_segments=1000000",
                       .timeout = Millis(240'000)}));
  return Unsigned(At(answer, {"_shards", "failed"})) == 0
             ? OkStatus()
             : FailedPrecondition("a shard has failed");
}

// Raises their versions by one or two. No block refuses that setting, and both values mean the
// same.
Status TouchSettings(RestClient& client, const IndexNames& indexes) {
  for (const char* body :
       {R"({"index.blocks.metadata":false})", R"({"index.blocks.metadata":null})"}) {
    DROVER_RETURN_IF_ERROR(AskJson(client, {.method = "PUT",
                                            .path = PathOf(indexes) + "/_settings",
                                            .body = body,
                                            .timeout = Millis(60'000)})
                               .status());
  }
  return OkStatus();
}

// A request line has at most 4 KB. A system index comes alone, because few users may change it.
std::vector<IndexNames> InBatches(const IndexNames& indexes) {
  constexpr size_t kMostBytes = 3'000;
  std::vector<IndexNames> batches;
  size_t bytes = kMostBytes;
  for (const std::string& name : indexes) {
    const bool is_alone = name.starts_with('.') && !name.starts_with(".ds-");
    const size_t more = is_alone ? kMostBytes : Escape(name).size() + 1;
    if (bytes + more > kMostBytes) {
      batches.emplace_back();
      bytes = 0;
    }
    batches.back().push_back(name);
    bytes += more;
  }
  return batches;
}

}  // namespace

StatusOr<std::vector<std::string>> KeepSnapshotsRestorable(
    RestClient& client, const std::map<std::string, uint64_t>& used,
    std::vector<std::string>* read_only) {
  DROVER_ASSIGN_OR_RETURN(
      const nlohmann::json state,
      AskJson(client, {.path = "/_cluster/state/metadata?filter_path=metadata.indices.*.settings_"
                               "version,metadata.indices.*.state,metadata.indices.*.settings.index."
                               "blocks,metadata.indices.*.settings.index.store.type"}));
  std::set<std::string> refused;
  IndexNames mergeable;
  std::map<uint64_t, IndexNames> by_touches;
  for (const auto& [name, highest] : used) {
    const nlohmann::json& index = At(state, {"metadata", "indices", name.c_str()});
    // A searchable snapshot takes no change.
    if (index.is_null() || At(index, {"settings", "index", "store", "type"}) == "remote_snapshot")
      continue;
    const nlohmann::json &blocks = At(index, {"settings", "index", "blocks"}),
                         &block = At(blocks, {"metadata"});
    // No snapshot takes a closed one.
    if (At(index, {"state"}) != "close" && !Truth(block)) {
      const bool is_read_only =
          Truth(At(blocks, {"read_only"})) || Truth(At(blocks, {"read_only_allow_delete"}));
      if (is_read_only && read_only == nullptr) refused.insert(name);
      if (is_read_only && read_only != nullptr) read_only->push_back(name);
      if (!is_read_only) mergeable.push_back(name);
    }
    // An attempt that has broken off leaves that value, which the first request does not change.
    const uint64_t version = Unsigned(At(index, {"settings_version"}));
    if (version > highest && block != "false") continue;
    const uint64_t steps = highest + 1 - std::min(version, highest + 1) + (block.is_null() ? 0 : 1);
    if (Truth(block)) {
      refused.insert(name);
    } else {
      by_touches[(steps + 1) / 2].push_back(name);
    }
  }
  const auto touch = [&](const IndexNames& names, uint64_t times, const auto& request) {
    for (const IndexNames& batch : InBatches(names)) {
      Status status;
      for (uint64_t i = 0; i < times && status.ok(); ++i) status = request(client, batch);
      if (status.code() == StatusCode::kUnavailable) return status;
      if (!status.ok()) refused.insert_range(batch);
    }
    return OkStatus();
  };
  DROVER_RETURN_IF_ERROR(touch(mergeable, 1, TouchShards));
  for (const auto& [times, names] : by_touches)
    DROVER_RETURN_IF_ERROR(touch(names, times, TouchSettings));
  return IndexNames(refused.begin(), refused.end());
}

}  // namespace drover::opensearch
