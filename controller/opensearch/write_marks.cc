#include "controller/opensearch/write_marks.h"

#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"

namespace drover::opensearch {
namespace {

std::string HistoryOf(const nlohmann::json& copy) {
  return Text(At(copy, {"commit", "user_data", "history_uuid"}));
}

}  // namespace

const nlohmann::json& PrimaryOf(const nlohmann::json& stats, const ShardOfIndex& shard) {
  const std::string number = std::to_string(shard.second);
  for (const auto& copy : At(stats, {"indices", shard.first.c_str(), "shards", number.c_str()})) {
    if (Truth(At(copy, {"routing", "primary"}))) return copy;
  }
  return At(stats, {""});
}

StatusOr<rollout::WriteMarks> ReadWriteMarks(RestClient& client, Checkpoint checkpoint,
                                             std::set<ShardOfIndex>* started) {
  const char* field = checkpoint == Checkpoint::kGlobal ? "global_checkpoint" : "local_checkpoint";
  DROVER_ASSIGN_OR_RETURN(
      const nlohmann::json state,
      AskJson(client, {.path = "/_cluster/state/metadata?filter_path=metadata.indices.*.primary_"
                               "terms,metadata.indices.*.settings.index.uuid,metadata.indices.*."
                               "settings.index.creation_date,metadata.indices.*.system,metadata."
                               "indices.*.*_version"}));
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
    for (const char* part : {"mapping_version", "settings_version", "aliases_version"})
      mark.revision += Unsigned(At(index, {part}));
    mark.settings_version = Unsigned(At(index, {"settings_version"}));
    mark.created = Unsigned(At(index, {"settings", "index", "creation_date"}));
    for (size_t shard = 0; shard < At(index, {"primary_terms"}).size(); ++shard) {
      const std::string number = std::to_string(shard);
      rollout::ShardMark& own = mark.shards.emplace_back();
      own.term = Unsigned(At(index, {"primary_terms", number.c_str()}));
      const ShardOfIndex which{name, shard};
      const nlohmann::json& primary = PrimaryOf(stats, which);
      const nlohmann::json& reached = At(primary, {"seq_no", field});
      if (!reached.is_number()) continue;
      own.operations = static_cast<uint64_t>(std::max<int64_t>(Integer(reached) + 1, 0));
      own.history = HistoryOf(primary);
      if (started != nullptr) started->emplace(name, shard);
    }
  }
  return marks;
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
