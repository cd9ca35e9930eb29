#include "controller/opensearch/retry_shards.h"

#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"
#include "controller/opensearch/parse/parse_indices.h"

namespace drover::opensearch {
namespace {

constexpr Millis kRetryTimeout{40'000};  // the cluster's own limit is 30 s

}  // namespace

Status RetryShards(RestClient& client) {
  const RestRequest look{
      .path =
          "/_cluster/state/routing_table?filter_path=routing_table.indices.*.shards.*.state,"
          "routing_table.indices.*.shards.*.primary,routing_table.indices.*.shards.*.node",
      .timeout = kRetryTimeout};
  DROVER_ASSIGN_OR_RETURN(const RestAnswer seen, client.Call(look));
  DROVER_ASSIGN_OR_RETURN(const nlohmann::json state, SuccessJson(look, seen));
  nlohmann::json commands = nlohmann::json::array();
  for (const rollout::ShardView& copy : ParseShards(state)) {
    if (!copy.RecoversFromAnother()) continue;
    commands.push_back(
        {{"cancel", {{"index", copy.index}, {"shard", copy.shard}, {"node", copy.node_id}}}});
  }
  // With `explain` a copy that is elsewhere by now does not undo the others.
  const RestRequest retry{
      .method = "POST",
      .path = "/_cluster/reroute?retry_failed=true&explain=true&filter_path=acknowledged",
      .body = Dump({{"commands", commands}}),
      .timeout = kRetryTimeout};
  DROVER_ASSIGN_OR_RETURN(const RestAnswer answer, client.Call(retry));
  return SuccessJson(retry, answer).status();
}

}  // namespace drover::opensearch
