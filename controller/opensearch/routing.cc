#include "controller/opensearch/routing.h"

#include <set>
#include <string>

#include "common/base/words.h"
#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"

namespace drover::opensearch {

StatusOr<rollout::Routing> ReadRouting(RestClient& client) {
  DROVER_ASSIGN_OR_RETURN(
      const nlohmann::json stats,
      AskJson(
          client,
          {.path = "/_stats/"
                   "docs?level=shards&expand_wildcards=all&forbid_closed_indices=false&filter_path="
                   "indices.*.shards.*.routing.primary,indices.*.shards.*.seq_no.max_seq_no"}));
  DROVER_ASSIGN_OR_RETURN(
      const nlohmann::json state,
      AskJson(
          client,
          {.path =
               "/_cluster/state/"
               "metadata,routing_table?filter_path=routing_table,metadata.indices.*.primary_terms,"
               "metadata.indices.*.settings.index.uuid,metadata.indices.*.settings.index."
               "replication"}));
  rollout::Routing routing;
  for (const auto& [name, metadata] : At(state, {"metadata", "indices"}).items()) {
    rollout::IndexRouting& index = routing[Text(At(metadata, {"settings", "index", "uuid"}))];
    const bool copies_segments =
        Lower(Text(At(metadata, {"settings", "index", "replication", "type"}))) == "segment";
    const nlohmann::json& terms = At(metadata, {"primary_terms"});
    std::set<std::string> parts = {Dump(terms)};
    while (index.shards.size() < terms.size()) {
      const std::string number = std::to_string(index.shards.size());
      const ShardOfIndex which{name, index.shards.size()};
      const nlohmann::json& highest = At(PrimaryOf(stats, which), {"seq_no", "max_seq_no"});
      rollout::ShardRouting& shard = index.shards.emplace_back();
      if (highest.is_number()) shard.operations = static_cast<uint64_t>(Integer(highest) + 1);
      for (const auto& copy :
           At(state, {"routing_table", "indices", name.c_str(), "shards", number.c_str()})) {
        if (At(copy, {"state"}) != "STARTED" && At(copy, {"state"}) != "RELOCATING") continue;
        const bool is_primary = Truth(At(copy, {"primary"}));
        parts.insert(Text(At(copy, {"allocation_id", "id"})) + (is_primary ? "p" : "r"));
        if (is_primary) shard.primary = Text(At(copy, {"node"}));
        if (!is_primary && !copies_segments) shard.replicas.push_back(Text(At(copy, {"node"})));
      }
    }
    index.checksum = rollout::Checksum(Joined(parts, " "));
  }
  return routing;
}

Status StartUnmarkedIndexes(RestClient& client, const rollout::WriteMarks& marks,
                            std::vector<rollout::NodeView> nodes) {
  DROVER_ASSIGN_OR_RETURN(
      const nlohmann::json state,
      AskJson(
          client,
          {.path =
               "/_cluster/state/blocks,routing_table?filter_path=blocks.global,routing_table"}));
  std::erase_if(nodes, [](const rollout::NodeView& one) { return !one.HoldsData(); });
  if (nodes.empty() || !At(state, {"blocks", "global", "1"}).is_null())
    return Unavailable("the cluster has not recovered its state yet");
  nlohmann::json commands = nlohmann::json::array();
  for (const auto& [name, index] : At(state, {"routing_table", "indices"}).items()) {
    if (marks.indexes.contains(name)) continue;
    for (const nlohmann::json& copies : At(index, {"shards"})) {
      for (const nlohmann::json& copy : copies) {
        if (!Truth(At(copy, {"primary"})) || At(copy, {"state"}) != "UNASSIGNED" ||
            At(copy, {"recovery_source", "type"}) == "EMPTY_STORE")
          continue;
        if (At(copy, {"unassigned_info", "allocation_status"}) != "no_valid_shard_copy")
          return Unavailable("the cluster still looks for a shard of " + name);
        commands.push_back({{"allocate_empty_primary",
                             {{"index", name},
                              {"shard", At(copy, {"shard"})},
                              {"node", nodes[commands.size() % nodes.size()].id},
                              {"accept_data_loss", true}}}});
      }
    }
  }
  if (commands.empty()) return OkStatus();
  return AskJson(client, {.method = "POST",
                          .path = "/_cluster/reroute?metric=none",
                          .body = Dump({{"commands", commands}})})
      .status();
}

}  // namespace drover::opensearch
