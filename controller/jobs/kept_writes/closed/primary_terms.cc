#include "controller/jobs/kept_writes/closed/primary_terms.h"

#include <algorithm>
#include <string>

#include "controller/jobs/kept_writes/index_definition.h"
#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"

namespace drover::jobs {

using nlohmann::json;
using opensearch::At;

// A canceled primary starts again from its files, or a replica takes over. Closing the index would
// also begin a term, but the write index of a data stream cannot be closed.
Status RaisePrimaryTerms(opensearch::RestClient& live,
                         const std::map<opensearch::ShardOfIndex, uint64_t>& terms,
                         const opensearch::BeforeBulk& go_on) {
  for (bool is_done = terms.empty(); !is_done;) {
    DROVER_ASSIGN_OR_RETURN(
        const json state,
        AskJson(live,
                {.path = "/_cluster/state/metadata,routing_table?filter_path=metadata.indices."
                         "*.primary_terms,routing_table.indices.*.shards.*.primary,routing_"
                         "table.indices.*.shards.*.state,routing_table.indices.*.shards.*.node"}));
    json commands = json::array();
    is_done = true;
    for (const auto& [shard, term] : terms) {
      const char* index = shard.first.c_str();
      const std::string number = std::to_string(shard.second);
      const json& own = At(state, {"metadata", "indices", index, "primary_terms", number.c_str()});
      for (const json& copy :
           At(state, {"routing_table", "indices", index, "shards", number.c_str()})) {
        const bool runs = At(copy, {"state"}) == "STARTED" || At(copy, {"state"}) == "RELOCATING";
        if (At(copy, {"primary"}) != true || (runs && opensearch::Unsigned(own) >= term)) continue;
        is_done = false;
        if (!runs) continue;
        commands.push_back({{"cancel",
                             {{"index", index},
                              {"shard", shard.second},
                              {"node", At(copy, {"node"})},
                              {"allow_primary", true}}}});
      }
    }
    Status canceled = FailedPrecondition("");  // also if a primary has just moved
    if (!commands.empty())
      canceled = ChangeDefinition(live, "POST", "/_cluster/reroute?filter_path=acknowledged",
                                  {{"commands", commands}});
    if (canceled.code() != StatusCode::kFailedPrecondition) DROVER_RETURN_IF_ERROR(canceled);
    DROVER_RETURN_IF_ERROR(go_on(Millis(is_done || canceled.ok() ? 0 : 50)));
  }
  return OkStatus();
}

}  // namespace drover::jobs
