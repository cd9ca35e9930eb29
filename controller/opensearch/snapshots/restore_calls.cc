#include "controller/opensearch/snapshots/restore_calls.h"

#include <nlohmann/json.hpp>
#include <set>
#include <utility>

#include "common/base/words.h"
#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"
#include "controller/opensearch/parse/parse_cluster.h"
#include "controller/opensearch/snapshots/data_streams.h"
#include "controller/opensearch/snapshots/ism.h"

namespace drover::opensearch {
namespace {

using nlohmann::json;

constexpr Millis kBeginTimeout{60'000};
// The cluster reads the metadata of one index after the other.
constexpr Millis kTrialTimeout{300'000};
constexpr Millis kCountTimeout{60'000};
constexpr size_t kMostFailures = 5;
// index.allocation.max_retries: the cluster tries a shard so often, then no more by itself.
constexpr int64_t kLastAttempt = 5;
// With this one the cluster itself counts the restore of the shard as failed, be it that no node
// may hold it or that its files are damaged (RestoreService.unassignedInfoUpdated).
constexpr char kRefusedByAll[] = "deciders_no";
// How the security plugin refuses what no role may do (SystemIndexAccessEvaluator): it names none.
constexpr char kNoRoleHelps[] = "no permissions for []";
// What refuses a shard once its restore has failed. It hides why that is, and its advice is an
// empty primary.
constexpr char kAftermath[] = "restore_in_progress";

// A sentence where the cluster has given the primary up; empty where it still tries.
std::string GivenUp(RestClient& client, const std::string& index, const std::string& number,
                    const json& copy) {
  if (Text(At(copy, {"state"})) != "UNASSIGNED") return "";
  const json& info = At(copy, {"unassigned_info"});
  const std::string by_itself = index + "[" + number + "]: " + Text(At(info, {"details"}));
  if (Text(At(info, {"allocation_status"})) != kRefusedByAll) {
    return Integer(At(info, {"failed_attempts"})) >= kLastAttempt ? by_itself : "";
  }
  const json shard = {{"index", index}, {"shard", Integer(json(number))}, {"primary", true}};
  const StatusOr<json> explained =
      AskJson(client, {.method = "POST",
                       .path = "/_cluster/allocation/explain?include_yes_decisions=false",
                       .body = Dump(shard)});
  return explained.ok() ? ExplainShard(*explained) : by_itself;
}

// Primaries of one index by the routing table.
void AddShards(RestClient& client, const std::string& index, const json& routing,
               RestoreProgress* progress) {
  const json& shards = At(routing, {"shards"});
  if (!shards.is_object()) {
    ++progress->shards_total;
    return;
  }
  for (const auto& [number, copies] : shards.items()) {
    ++progress->shards_total;
    for (const json& copy : copies) {
      if (!Truth(At(copy, {"primary"}))) continue;
      const std::string state = Text(At(copy, {"state"}));
      if (state == "STARTED" || state == "RELOCATING") ++progress->shards_done;
      if (progress->failures.size() >= kMostFailures) continue;
      std::string failure = GivenUp(client, index, number, copy);
      if (!failure.empty()) progress->failures.push_back(std::move(failure));
    }
  }
}

void AddBytes(const json& recovery, RestoreProgress* progress) {
  for (const json& shard : At(recovery, {"shards"})) {
    if (Text(At(shard, {"type"})) != "SNAPSHOT") continue;
    progress->bytes_total += Unsigned(At(shard, {"index", "size", "total_in_bytes"}));
    progress->bytes_done += Unsigned(At(shard, {"index", "size", "recovered_in_bytes"}));
  }
}

// Those of the plan's streams that the cluster does not have: one that is there may hold newer
// indexes than the snapshot's, and a restore would take them out of it.
StatusOr<std::vector<std::string>> MissingStreams(RestClient& client,
                                                  const rollout::RestorePlan& plan) {
  if (plan.streams.empty()) return std::vector<std::string>();
  DROVER_ASSIGN_OR_RETURN(const json answer,
                          AskJson(client, {.path = "/_data_stream?filter_path=data_streams.name",
                                           .timeout = kCountTimeout}));
  std::set<std::string> there;
  for (const json& stream : At(answer, {"data_streams"})) there.insert(Text(At(stream, {"name"})));
  std::vector<std::string> missing;
  for (const std::string& stream : plan.streams) {
    if (!there.contains(stream)) missing.push_back(stream);
  }
  return missing;
}

// A stream comes back only by its own name. The Security plugin looks that up among the snapshot's
// indexes, so the request must also name the backing indexes, and ignore unavailable names.
std::string NamesOf(const rollout::RestorePlan& plan) {
  std::vector<std::string> names = plan.streams;
  for (const rollout::RestoredIndex& index : plan.indices) names.push_back(index.name);
  // An empty list would be every index.
  return names.empty() ? "-*" : Joined(names, ",");
}

// Whether the security plugin refuses a restore of these: it judges before the cluster does. The
// cluster carries this one out in no case, as no index can be without its number of shards
// (RestoreService.updateIndexSettings).
bool AreKept(RestClient& client, const std::string& path, const std::vector<std::string>& indices) {
  const json body = {{"indices", Joined(indices, ",")},
                     {"include_global_state", false},
                     {"include_aliases", false},
                     {"partial", false},
                     {"ignore_index_settings", {"index.number_of_shards"}}};
  const Status refused =
      client.Call({.method = "POST", .path = path, .body = Dump(body), .timeout = kBeginTimeout})
          .status();
  return refused.code() == StatusCode::kPermissionDenied &&
         Message(refused).find(kNoRoleHelps) != std::string::npos;
}

// The list is halved until each that is refused stands alone.
void FindKept(RestClient& client, const std::string& path, const std::vector<std::string>& indices,
              std::vector<std::string>* kept) {
  if (indices.empty() || !AreKept(client, path, indices)) return;
  if (indices.size() == 1) return kept->push_back(indices.front());
  const auto middle = indices.begin() + static_cast<std::ptrdiff_t>(indices.size() / 2);
  FindKept(client, path, {indices.begin(), middle}, kept);
  FindKept(client, path, {middle, indices.end()}, kept);
}

std::string RestorePath(const std::string& repository, const std::string& snapshot) {
  return "/_snapshot/" + Escape(repository) + "/" + Escape(snapshot) +
         "/_restore?wait_for_completion=false";
}

json SelectionOf(const rollout::RestorePlan& plan) {
  return {{"indices", NamesOf(plan)},
          {"ignore_unavailable", !plan.streams.empty()},
          {"include_global_state", plan.global_state && !plan.separate_state}};
}

// A second one would fail on the indexes of the first.
Status SendOnce(RestClient& client, const rollout::RestorePlan& plan, const json& body) {
  return AskJson(client, {.method = "POST",
                          .path = RestorePath(plan.repository, plan.snapshot),
                          .body = Dump(body),
                          .timeout = kBeginTimeout,
                          .repeatable = false})
      .status();
}

Status SendRestore(RestClient& client, const rollout::RestorePlan& plan, bool sample,
                   bool unmanaged) {
  const bool renamed = !plan.prefix.empty();
  json body = SelectionOf(plan);
  body["include_aliases"] = !renamed;
  body["partial"] = false;
  if (renamed) {
    body["rename_pattern"] = "(.+)";
    body["rename_replacement"] = plan.prefix + "$1";
  }
  if (sample) {
    body["index_settings"] = {{"index.number_of_replicas", 0},
                              {"index.auto_expand_replicas", "false"},
                              {"index.hidden", true}};
    // With them it might find no node, or could not be deleted again.
    body["ignore_index_settings"] = {"index.blocks.*", "index.routing.allocation.*"};
  }
  if (unmanaged) {
    for (const char* setting : kAutoManageSettings) body["index_settings"][setting] = false;
  }
  return SendOnce(client, plan, body);
}

// In a request of its own. If that succeeds, it takes the stream's indexes out of `rest`.
Status RestoreRolledOver(RestClient& client, const std::string& stream, bool unmanaged,
                         rollout::RestorePlan* rest) {
  std::vector<std::string> names;
  for (const rollout::RestoredIndex& index : rest->indices) names.push_back(index.name);
  const std::vector<std::string> backing = rollout::BackingIndices(stream, names);
  rollout::RestorePlan own{rest->snapshot, rest->repository, rest->version, "", {}, {}};
  own.streams = {stream};
  for (const std::string& name : backing) own.indices.push_back({name, name});
  DROVER_RETURN_IF_ERROR(RestoreWithPlaceholders(
      client, stream, backing, [&] { return SendRestore(client, own, false, unmanaged); }));
  for (const rollout::RestoredIndex& index : own.indices) std::erase(rest->indices, index);
  return OkStatus();
}

}  // namespace

std::string ExplainShard(json explanation) {
  bool hidden = false, refused = false;
  if (explanation.is_object() && explanation.contains("node_allocation_decisions")) {
    for (json& node : explanation["node_allocation_decisions"]) {
      if (!At(node, {"deciders"}).is_array()) continue;
      json others = json::array();
      for (const json& decider : node["deciders"]) {
        if (Text(At(decider, {"decider"})) != kAftermath) others.push_back(decider);
      }
      hidden = hidden || others.size() < node["deciders"].size();
      refused = refused || !others.empty();
      node["deciders"] = std::move(others);
    }
  }
  const std::string text = ParseExplanation(explanation);
  const std::string details = Text(At(explanation, {"unassigned_info", "details"}));
  return hidden && !refused && !details.empty() ? text + "; " + details : text;
}

std::vector<std::string> KeptForAdmin(RestClient& client, const std::string& repository,
                                      const std::string& snapshot,
                                      const std::vector<std::string>& indices) {
  std::vector<std::string> kept;
  FindKept(client, RestorePath(repository, snapshot), indices, &kept);
  return kept;
}

Status BeginRestore(RestClient& client, const rollout::RestorePlan& plan, bool sample,
                    bool unmanaged) {
  rollout::RestorePlan rest = plan;
  DROVER_ASSIGN_OR_RETURN(rest.streams, MissingStreams(client, plan));
  Status left_out;
  for (const std::string& stream : plan.rolled_over) {
    if (std::erase(rest.streams, stream) == 0) continue;
    const Status status = RestoreRolledOver(client, stream, unmanaged, &rest);
    if (status.code() == StatusCode::kUnavailable) return status;
    left_out.Update(Annotate(status, "data stream " + stream +
                                         " is not restored, and its backing indexes return as "
                                         "ordinary indexes"));
  }
  // The Security plugin refuses a user's request for no index.
  if (!rest.indices.empty() || plan.indices.empty())
    DROVER_RETURN_IF_ERROR(SendRestore(client, rest, sample, unmanaged));
  if (!plan.separate_state) return left_out;
  const json body = {{"indices", "-*"}, {"include_global_state", true}};
  const Status state = SendOnce(client, plan, body);
  return state.ok() ? left_out
                    : Annotate(state, "the indexes are being restored, the global state is not");
}

// As in AreKept, the request fails at its first index, after the metadata of all were read.
Status SendTrialRestore(RestClient& client, const std::string& repository,
                        const std::string& snapshot, json body) {
  body["partial"] = false;
  body["ignore_index_settings"] = json::array({"index.number_of_shards"});
  const Status refusal = AskJson(client, {.method = "POST",
                                          .path = RestorePath(repository, snapshot),
                                          .body = Dump(body),
                                          .timeout = kTrialTimeout})
                             .status();
  const bool as_intended =
      Message(refusal).find("[index.number_of_shards] on restore") != std::string::npos;
  return as_intended ? OkStatus() : refusal;
}

Status ValidateRestore(RestClient& client, const rollout::RestorePlan& plan) {
  // Without an index nothing would keep the global state from being restored.
  if (plan.indices.empty()) return OkStatus();
  return SendTrialRestore(client, plan.repository, plan.snapshot, SelectionOf(plan));
}

StatusOr<RestoreProgress> LookAtRestore(RestClient& client,
                                        const std::vector<std::string>& indices) {
  // Of all indexes: thousands of names do not fit into an address.
  DROVER_ASSIGN_OR_RETURN(
      const json state,
      AskJson(client, {.path = "/_cluster/state/routing_table?filter_path="
                               "routing_table.indices.*.shards.*.state,"
                               "routing_table.indices.*.shards.*.primary,"
                               "routing_table.indices.*.shards.*.unassigned_info"}));
  DROVER_ASSIGN_OR_RETURN(
      const json recovery,
      AskJson(client, {.path = "/_recovery?filter_path=*.shards.type,*.shards.index.size"}));
  RestoreProgress progress;
  for (const std::string& index : indices) {
    AddShards(client, index, At(state, {"routing_table", "indices", index.c_str()}), &progress);
    AddBytes(At(recovery, {index.c_str()}), &progress);
  }
  return progress;
}

StatusOr<std::map<std::string, std::vector<std::string>>> MissingPipelines(
    RestClient& client, const std::vector<std::string>& indices) {
  DROVER_ASSIGN_OR_RETURN(
      const json state, AskJson(client, {.path = "/_cluster/state/"
                                                 "metadata?filter_path=metadata.ingest.pipeline.id,"
                                                 "metadata.indices.*.settings.index.*_pipeline",
                                         .timeout = kCountTimeout}));
  std::map<std::string, std::vector<std::string>> missing;
  for (const std::string& index : indices) {
    for (const char* setting : {"default_pipeline", "final_pipeline"})
      missing[Text(At(state, {"metadata", "indices", index.c_str(), "settings", "index", setting}))]
          .push_back(index);
  }
  for (const char* none : {"", "_none"}) missing.erase(none);
  for (const json& pipeline : At(state, {"metadata", "ingest", "pipeline"}))
    missing.erase(Text(At(pipeline, {"id"})));
  return missing;
}

StatusOr<uint64_t> CountDocuments(RestClient& client, const std::string& index) {
  const RestRequest refresh{
      .method = "POST", .path = "/" + Escape(index) + "/_refresh", .timeout = kCountTimeout};
  DROVER_RETURN_IF_ERROR(AskJson(client, refresh).status());
  DROVER_ASSIGN_OR_RETURN(
      const json count,
      AskJson(client, {.path = "/" + Escape(index) + "/_count", .timeout = kCountTimeout}));
  return Unsigned(At(count, {"count"}));
}

}  // namespace drover::opensearch
