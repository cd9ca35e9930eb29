#include "controller/opensearch/write_marks.h"

#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"

namespace drover::opensearch {
namespace {

std::string HistoryOf(const nlohmann::json& copy) {
  return Text(At(copy, {"commit", "user_data", "history_uuid"}));
}

// Null if the statistics lack it.
const nlohmann::json& PrimaryOf(const nlohmann::json& stats, const ShardOfIndex& shard) {
  const std::string number = std::to_string(shard.second);
  for (const auto& copy : At(stats, {"indices", shard.first.c_str(), "shards", number.c_str()})) {
    if (Truth(At(copy, {"routing", "primary"}))) return copy;
  }
  return At(stats, {""});
}

std::vector<ShardOfIndex> ReadRestoredShards(RestClient& client, const rollout::WriteMarks& marks) {
  std::vector<ShardOfIndex> shards;
  if (marks.indexes.empty()) return shards;
  const nlohmann::json recoveries =
      AskJson(
          client,
          {.path = "/_recovery?expand_wildcards=open,hidden&filter_path=*.shards.id,*.shards.type"})
          .value_or(nlohmann::json());
  for (const auto& [name, index] : marks.indexes) {
    for (const nlohmann::json& copy : At(recoveries, {name.c_str(), "shards"})) {
      const uint64_t shard = Unsigned(At(copy, {"id"}));
      if (At(copy, {"type"}) == "SNAPSHOT" && shard < index.shards.size())
        shards.emplace_back(name, shard);
    }
  }
  return shards;
}

}  // namespace

StatusOr<rollout::WriteMarks> ReadWriteMarks(RestClient& client, Checkpoint checkpoint,
                                             std::set<ShardOfIndex>* started) {
  const char* field = checkpoint == Checkpoint::kGlobal ? "global_checkpoint" : "local_checkpoint";
  DROVER_ASSIGN_OR_RETURN(
      const nlohmann::json state,
      AskJson(client, {.path = "/_cluster/state/metadata?filter_path=metadata.indices.*.primary_"
                               "terms,metadata.indices.*.settings.index.uuid,metadata.indices.*."
                               "settings.index.creation_date,metadata.indices.*.system"}));
  DROVER_ASSIGN_OR_RETURN(
      const nlohmann::json stats,
      AskJson(client,
              {.path = std::string("/_stats/docs?level=shards&expand_wildcards=all&forbid_closed_"
                                   "indices=false&filter_path=indices.*.shards.*.routing.primary,"
                                   "indices.*.shards.*.commit.user_data.history_uuid,"
                                   "indices.*.shards.*.seq_no.") +
                       field}));
  rollout::WriteMarks marks{.is_read = true};
  for (const auto& [name, index] : At(state, {"metadata", "indices"}).items()) {
    rollout::IndexMarks& mark = marks.indexes[name];
    mark.uuid = Text(At(index, {"settings", "index", "uuid"}));
    mark.is_system = Truth(At(index, {"system"}));
    mark.created = Unsigned(At(index, {"settings", "index", "creation_date"}));
    for (size_t shard = 0; shard < At(index, {"primary_terms"}).size(); ++shard) {
      const std::string number = std::to_string(shard);
      rollout::ShardMark& own = mark.shards.emplace_back();
      own.term = Unsigned(At(index, {"primary_terms", number.c_str()}));
      const nlohmann::json& primary = PrimaryOf(stats, {name, shard});
      const nlohmann::json& reached = At(primary, {"seq_no", field});
      if (!reached.is_number()) continue;
      own.operations = static_cast<uint64_t>(std::max<int64_t>(Integer(reached) + 1, 0));
      own.history = HistoryOf(primary);
      if (started != nullptr) started->emplace(name, shard);
    }
  }
  return marks;
}

// The order of the requests matters: a write is counted before the global checkpoint passes it, and
// the last one confirms that no counter has been reset.
void NoteRestoredShards(RestClient& client, rollout::WriteMarks* marks) {
  if (ReadRestoredShards(client, *marks).empty()) return;
  const auto stats = AskJson(
      client,
      {.path = "/_stats/"
               "indexing?level=shards&expand_wildcards=open,hidden&filter_path=indices.*.shards.*."
               "routing.primary,indices.*.shards.*.indexing,indices.*.shards.*.seq_no"});
  if (!stats.ok()) return;
  for (const ShardOfIndex& shard : ReadRestoredShards(client, *marks)) {
    const nlohmann::json& counted = At(PrimaryOf(*stats, shard), {"indexing"});
    const nlohmann::json& highest = At(PrimaryOf(*stats, shard), {"seq_no", "max_seq_no"});
    if (counted.is_null() || highest.is_null()) continue;
    const uint64_t done =
        Unsigned(At(counted, {"index_total"})) + Unsigned(At(counted, {"delete_total"}));
    // Some failures take a number.
    const uint64_t tried = done + Unsigned(At(counted, {"index_failed"}));
    const auto reached = static_cast<uint64_t>(Integer(highest) + 1);
    rollout::ShardMark& mark = marks->indexes[shard.first].shards[shard.second];
    mark.is_first_term = true;
    mark.least_restored = mark.operations - std::min(mark.operations, tried);
    mark.most_restored = reached - std::min(reached, done);
  }
}

StatusOr<std::string> ReadHistory(RestClient& client, const ShardOfIndex& shard) {
  const std::string number = std::to_string(shard.second);
  DROVER_ASSIGN_OR_RETURN(
      const nlohmann::json stats,
      AskJson(client,
              {.path = "/" + Escape(shard.first) +
                       "/_stats/docs?level=shards&filter_path=indices.*.shards." + number}));
  if (std::string history = HistoryOf(PrimaryOf(stats, shard)); !history.empty()) return history;
  return Unavailable("its shard " + number + " has no started primary");
}

}  // namespace drover::opensearch
