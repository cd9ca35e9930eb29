#include "controller/opensearch/retry_shards.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"
#include "controller/opensearch/parse/parse_indices.h"
#include "controller/rollout/planning/shard_copies.h"

namespace drover::opensearch {
namespace {

constexpr Millis kRetryTimeout{40'000};   // the cluster's own limit is 30 s
constexpr Millis kMostDryRunTime{5'000};  // after that, no further node is tried

struct DelayedReplica {
  std::string index;
  int64_t shard = 0;
  std::set<std::string> holders;  // IDs of the nodes that have another copy
};

std::vector<DelayedReplica> FindDelayed(const nlohmann::json& state) {
  std::vector<DelayedReplica> delayed;
  for (const auto& [index, routing] : At(state, {"routing_table", "indices"}).items()) {
    for (const auto& [number, copies] : At(routing, {"shards"}).items()) {
      DelayedReplica replica{index, Integer(nlohmann::json(number)), {}};
      for (const nlohmann::json& copy : copies) replica.holders.insert(Text(At(copy, {"node"})));
      for (const nlohmann::json& copy : copies) {
        const bool is_delayed = Text(At(copy, {"state"})) == "UNASSIGNED" &&
                                Truth(At(copy, {"unassigned_info", "delayed"}));
        if (is_delayed && !Truth(At(copy, {"primary"}))) delayed.push_back(replica);
      }
    }
  }
  return delayed;
}

// An emptied node comes first: it has held these replicas, so it is likely to accept them.
std::vector<std::string> ByShardCount(const std::vector<rollout::NodeView>& nodes,
                                      const std::vector<rollout::ShardView>& shards) {
  std::map<std::string, int> counts;
  for (const rollout::ShardView& copy : shards) ++counts[copy.node_id];
  std::vector<std::string> ids;
  for (const rollout::NodeView& node : nodes) {
    if (rollout::HoldsShards(node)) ids.push_back(node.id);
  }
  std::ranges::stable_sort(ids, {}, [&counts](const std::string& id) { return counts[id]; });
  return ids;
}

// allocate_replica ignores the delay, but also the limits on concurrent recoveries. Canceled in the
// same request, the replica is unassigned without a delay, and OpenSearch places it as usual.
void AddUndelay(const DelayedReplica& replica, const std::string& node, nlohmann::json& commands) {
  const nlohmann::json copy = {{"index", replica.index}, {"shard", replica.shard}, {"node", node}};
  commands.push_back({{"allocate_replica", copy}});
  commands.push_back({{"cancel", copy}});
}

StatusOr<nlohmann::json> Reroute(RestClient& client, const std::string& query,
                                 const nlohmann::json& commands) {
  return AskJson(client, {.method = "POST",
                          .path = "/_cluster/reroute?" + query,
                          .body = Dump({{"commands", commands}}),
                          .timeout = kRetryTimeout});
}

// Moves those of `delayed` that `node` accepts in a dry run to `commands`.
Status UndelayOn(RestClient& client, const std::string& node, std::vector<DelayedReplica>& delayed,
                 nlohmann::json& commands) {
  std::vector<DelayedReplica> tried, left;
  nlohmann::json trial = nlohmann::json::array();
  for (DelayedReplica& replica : delayed) {
    const bool has_copy = replica.holders.contains(node);
    if (!has_copy) AddUndelay(replica, node, trial);
    (has_copy ? left : tried).push_back(std::move(replica));
  }
  delayed = std::move(left);
  if (tried.empty()) return OkStatus();
  DROVER_ASSIGN_OR_RETURN(const nlohmann::json answer,
                          Reroute(client,
                                  "dry_run=true&explain=true&filter_path=explanations.command,"
                                  "explanations.decisions.decision,error",
                                  trial));
  const nlohmann::json& results = At(answer, {"explanations"});
  if (!results.is_array() || results.size() != trial.size())
    return FailedPrecondition("the dry run of POST /_cluster/reroute did not explain each command");
  const auto refuses = [](const nlohmann::json& one) {
    return Text(At(one, {"decision"})) == "NO";
  };
  for (size_t i = 0; i < tried.size(); ++i) {
    const nlohmann::json& decisions = At(results[2 * i], {"decisions"});
    if (std::any_of(decisions.begin(), decisions.end(), refuses)) {
      delayed.push_back(std::move(tried[i]));
    } else {
      AddUndelay(tried[i], node, commands);
    }
  }
  return OkStatus();
}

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
  return Reroute(client, "retry_failed=true&explain=true&filter_path=acknowledged", commands)
      .status();
}

Status RetryUnassignedShards(RestClient& client) {
  DROVER_RETURN_IF_ERROR(
      Reroute(client, "retry_failed=true&filter_path=acknowledged,error", nlohmann::json::array())
          .status());
  DROVER_ASSIGN_OR_RETURN(
      const nlohmann::json state,
      AskJson(client, {.path = "/_cluster/state/routing_table?filter_path="
                               "routing_table.indices.*.shards.*.state,"
                               "routing_table.indices.*.shards.*.primary,"
                               "routing_table.indices.*.shards.*.node,"
                               "routing_table.indices.*.shards.*.unassigned_info.delayed",
                       .timeout = kRetryTimeout}));
  std::vector<DelayedReplica> delayed = FindDelayed(state);
  if (delayed.empty()) return OkStatus();
  DROVER_ASSIGN_OR_RETURN(const std::vector<rollout::NodeView> nodes, ObserveNodes(client));
  nlohmann::json commands = nlohmann::json::array();
  const auto until = std::chrono::steady_clock::now() + kMostDryRunTime;
  for (const std::string& node : ByShardCount(nodes, ParseShards(state))) {
    DROVER_RETURN_IF_ERROR(UndelayOn(client, node, delayed, commands));
    if (std::chrono::steady_clock::now() >= until) break;
  }
  if (commands.empty()) return OkStatus();
  // Without `explain`, one refusal voids the request. So it never cancels a copy that OpenSearch
  // has put on that node meanwhile.
  return Reroute(client, "filter_path=acknowledged,error", commands).status();
}

}  // namespace drover::opensearch
