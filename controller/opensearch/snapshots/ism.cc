#include "controller/opensearch/snapshots/ism.h"

#include <algorithm>
#include <map>
#include <utility>

#include "common/base/words.h"
#include "controller/model/ism_index.h"
#include "controller/opensearch/http/rest_client.h"
#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"
#include "controller/rollout/checks/checks.h"

namespace drover::opensearch {
namespace {

using nlohmann::json;

constexpr Millis kIsmTimeout{120'000};
constexpr size_t kIsmPageSize = 5'000;
constexpr size_t kMaxIsmPages = 100;
// OpenSearch refuses a request line of more than 4 KB.
constexpr size_t kMaxIsmTargetBytes = 3'000;
constexpr size_t kMaxNamesInIsmReport = 20;

// The shipped role may search and delete this name, and a test restore removes it if it stays.
std::string IsmCopyName() { return rollout::ProofPrefix() + rollout::kIsmIndex; }

Status DeleteIsmCopy(RestClient& client) {
  const RestRequest request{.method = "DELETE", .path = "/" + IsmCopyName()};
  DROVER_ASSIGN_OR_RETURN(const RestAnswer answer, client.Call(request));
  return answer.status < 400 || answer.status == 404 ? OkStatus() : FailureStatus(request, answer);
}

// ISM deletes the jobs of unknown UUIDs from its own index, so only a copy keeps them.
Status RestoreIsmCopy(RestClient& client, const rollout::SnapshotView& snapshot) {
  const json body = {
      {"indices", rollout::kIsmIndex},
      {"include_global_state", false},
      {"include_aliases", false},
      {"rename_pattern", "(.+)"},
      {"rename_replacement", IsmCopyName()},
      {"index_settings",
       {{"index.number_of_replicas", 0},
        {"index.auto_expand_replicas", "false"},
        {"index.hidden", true}}},
      {"ignore_index_settings", json::array({"index.blocks.*", "index.routing.allocation.*"})}};
  DROVER_ASSIGN_OR_RETURN(
      const json answer,
      AskJson(client, {.method = "POST",
                       .path = "/_snapshot/" + Escape(snapshot.repository) + "/" +
                               Escape(snapshot.name) + "/_restore?wait_for_completion=true",
                       .body = Dump(body),
                       .timeout = kIsmTimeout,
                       .repeatable = false}));
  if (Integer(At(answer, {"snapshot", "shards", "failed"})) == 0) return OkStatus();
  return FailedPrecondition("the cluster failed to restore a temporary copy of " +
                            std::string(rollout::kIsmIndex));
}

// In the order of their last change. The index has one shard.
StatusOr<std::vector<json>> ReadIsmDocuments(RestClient& client, const std::string& index,
                                             const json& selection) {
  json query = {
      {"query", selection},
      {"size", kIsmPageSize},
      {"sort", json::array({"_seq_no"})},
      {"_source",
       json::array({"managed_index.index", "managed_index.index_uuid", "managed_index.policy_id",
                    "managed_index.change_policy.policy_id", "managed_index.change_policy.state",
                    "managed_index_metadata.index_uuid", "managed_index_metadata.state.name",
                    "managed_index_metadata.transition_to"})}};
  std::vector<json> documents;
  for (size_t page = 0; page < kMaxIsmPages; ++page) {
    DROVER_ASSIGN_OR_RETURN(
        const json answer,
        AskJson(client, {.method = "POST",
                         .path = "/" + index + "/_search?allow_partial_search_results=false",
                         .body = Dump(query)}));
    const json& hits = At(answer, {"hits", "hits"});
    if (!hits.is_array()) return FailedPrecondition("the search for ISM jobs returned no list");
    for (const json& hit : hits) documents.push_back(At(hit, {"_source"}));
    if (hits.size() < kIsmPageSize) return documents;
    query["search_after"] = At(hits.back(), {"sort"});
  }
  return FailedPrecondition(std::string(rollout::kIsmIndex) + " has too many documents");
}

std::string IsmStateOf(const json& metadata) {
  const std::string next = Text(At(metadata, {"transition_to"}));
  return next.empty() ? Text(At(metadata, {"state", "name"})) : next;
}

IsmAssignments ParseIsmDocuments(const std::vector<json>& documents) {
  std::map<std::string, std::string> states;  // by index UUID
  for (const json& document : documents) {
    const json& metadata = At(document, {"managed_index_metadata"});
    states[Text(At(metadata, {"index_uuid"}))] = IsmStateOf(metadata);
  }
  IsmAssignments assignments;
  for (const json& document : documents) {
    const json& job = At(document, {"managed_index"});
    if (!job.is_object()) continue;
    // A change that ISM has not applied yet is what the owner asked for last.
    const json& change = At(job, {"change_policy"});
    const bool changes = !Text(At(change, {"policy_id"})).empty();
    assignments[Text(At(job, {"index"}))] = {
        Text(At(changes ? change : job, {"policy_id"})),
        changes ? Text(At(change, {"state"})) : states[Text(At(job, {"index_uuid"}))]};
  }
  return assignments;
}

// Indexes that get one assignment in one request.
struct IsmBatch {
  IsmAssignment assignment;
  std::vector<std::string> indices = {};
};

std::string IsmTargets(const std::vector<std::string>& indices) {
  return Joined(indices, ",", Escape);
}

std::vector<IsmBatch> MakeIsmBatches(const IsmAssignments& assignments) {
  std::map<IsmAssignment, std::vector<std::string>> groups;
  for (const auto& [index, assignment] : assignments) groups[assignment].push_back(index);
  std::vector<IsmBatch> batches;
  for (const auto& [assignment, indices] : groups) {
    size_t bytes = kMaxIsmTargetBytes;
    for (const std::string& index : indices) {
      const size_t more = Escape(index).size() + 1;
      if (bytes + more > kMaxIsmTargetBytes) {
        batches.push_back({assignment});
        bytes = 0;
      }
      batches.back().indices.push_back(index);
      bytes += more;
    }
  }
  return batches;
}

RestRequest IsmRequest(const std::string& operation, const IsmBatch& batch, const json& body = {}) {
  return {.method = "POST",
          .path = "/_plugins/_ism/" + operation + "/" + IsmTargets(batch.indices),
          .body = body.is_null() ? "" : Dump(body),
          .timeout = kIsmTimeout};
}

// A new job starts in the state that a pending change names, before it runs any action.
std::vector<RestRequest> AttachRequests(const IsmBatch& batch) {
  const auto& [policy, state] = batch.assignment;
  std::vector<RestRequest> requests = {IsmRequest("add", batch, {{"policy_id", policy}})};
  if (state.empty()) return requests;
  requests.push_back(IsmRequest("change_policy", batch, {{"policy_id", policy}, {"state", state}}));
  return requests;
}

// ISM answers 200 even if it skips or fails indexes.
Status SendIsmRequest(RestClient& client, const RestRequest& request, size_t indices) {
  DROVER_ASSIGN_OR_RETURN(const json answer, AskJson(client, request));
  if (Unsigned(At(answer, {"updated_indices"})) == indices) return OkStatus();
  const json& failed = At(answer, {"failed_indices"});
  return FailedPrecondition(failed.empty() ? "ISM skipped indexes that the user may not manage"
                                           : Text(At(failed.front(), {"index_name"})) + ": " +
                                                 Text(At(failed.front(), {"reason"})));
}

// After an error no index of the batch has a policy: in its first state, a policy could delete an
// index that had left that state.
Status AttachIsmBatch(RestClient& client, const IsmBatch& batch) {
  // `add` refuses an index that has a job, as after an interrupted attempt.
  const RestRequest remove = IsmRequest("remove", batch);
  DROVER_RETURN_IF_ERROR(AskJson(client, remove).status());
  for (const RestRequest& request : AttachRequests(batch)) {
    Status status = SendIsmRequest(client, request, batch.indices.size());
    if (status.ok()) continue;
    DROVER_RETURN_IF_ERROR(AskJson(client, remove).status());
    return status;
  }
  return OkStatus();
}

std::string DescribeIsmRefusal(const IsmBatch& batch, const Status& refusal) {
  std::vector<std::string> requests;
  for (const RestRequest& request : AttachRequests(batch)) {
    requests.push_back("POST " + request.path.substr(1) + " " + request.body);
  }
  // The advice for a 403 is left out: ISM would run the policy with the roles of Drover's user.
  const bool denied = refusal.code() == StatusCode::kPermissionDenied;
  return "ISM: policy " + batch.assignment.policy + " was not attached to " +
         rollout::Join(batch.indices) + " (" +
         (denied ? "Drover's user may not manage indexes" : Message(refusal)) +
         "). To attach it, send as an administrator: " + Joined(requests, ", then ");
}

}  // namespace

bool UsesIsm(const rollout::SnapshotView& snapshot, const rollout::ClusterObservation& cluster) {
  const auto lacks_plugin = [](const rollout::NodeView& node) {
    return node.plugins && !node.plugins->contains(rollout::kIsmPlugin);
  };
  if (std::ranges::any_of(cluster.nodes, lacks_plugin)) return false;
  const std::string index = rollout::kIsmIndex;
  return std::ranges::count(snapshot.indices, index) > 0 ||
         std::ranges::count(cluster.indices, index, &rollout::IndexView::name) > 0;
}

std::string DescribeUnmanaged(const std::string& reason) {
  return "ISM: the restored indexes have no policy: " + reason +
         R"(. To attach one: POST _plugins/_ism/add/INDEX {"policy_id": "POLICY"})";
}

StatusOr<std::optional<IsmAssignment>> ReadIsmAssignment(RestClient& client,
                                                         const std::string& index) {
  const RestRequest request{.path = "/_plugins/_ism/explain/" + Escape(index)};
  DROVER_ASSIGN_OR_RETURN(const RestAnswer answer, client.Call(request));
  // Without the plugin nothing serves the path: 400, 404 or 405.
  if (answer.status >= 400 && answer.status < 500) return std::nullopt;
  DROVER_ASSIGN_OR_RETURN(const json all, SuccessJson(request, answer));
  const json& explained = At(all, {index.c_str()});
  const std::string policy =
      Text(At(explained, {"index.plugins.index_state_management.policy_id"}));
  if (policy.empty()) return IsmAssignment();
  // Only ISM's own index has a pending change, and the state of a completed policy. The Security
  // plugin may hide it.
  const std::string uuid = Text(At(explained, {"index_uuid"}));
  const auto documents = ReadIsmDocuments(
      client, rollout::kIsmIndex, {{"ids", {{"values", json::array({uuid, uuid + "#metadata"})}}}});
  if (documents.status().code() == StatusCode::kUnavailable) return documents.status();
  const IsmAssignments stored = ParseIsmDocuments(documents.value_or(std::vector<json>()));
  if (stored.contains(index)) return stored.at(index);
  if (const std::string state = IsmStateOf(explained);
      !state.empty() || !Truth(At(explained, {"policy_completed"})))
    return IsmAssignment{policy, state};
  return FailedPrecondition(
      "its ISM policy " + policy + " has completed, and Drover's user may not read its state in " +
      rollout::kIsmIndex + ". To remove the policy: POST _plugins/_ism/remove/" + Escape(index));
}

Status AttachIsmPolicy(RestClient& client, const std::string& index,
                       const IsmAssignment& assignment) {
  const IsmBatch batch{assignment, {index}};
  const Status status = AttachIsmBatch(client, batch);
  return status.ok() || status.code() == StatusCode::kUnavailable
             ? status
             : FailedPrecondition(DescribeIsmRefusal(batch, status));
}

StatusOr<IsmAssignments> ReadIsmAssignments(RestClient& client) {
  DROVER_ASSIGN_OR_RETURN(
      const std::vector<json> documents,
      ReadIsmDocuments(client, rollout::kIsmIndex, {{"match_all", json::object()}}));
  return ParseIsmDocuments(documents);
}

StatusOr<IsmAssignments> ReadIsmAssignments(RestClient& client,
                                            const rollout::SnapshotView& snapshot) {
  if (std::ranges::count(snapshot.indices, std::string(rollout::kIsmIndex)) == 0) {
    return NotFound("snapshot " + snapshot.name + " does not include " + rollout::kIsmIndex);
  }
  DROVER_RETURN_IF_ERROR(DeleteIsmCopy(client));
  const Status restored = RestoreIsmCopy(client, snapshot);
  const StatusOr<std::vector<json>> documents =
      restored.ok() ? ReadIsmDocuments(client, IsmCopyName(), {{"match_all", json::object()}})
                    : StatusOr<std::vector<json>>(restored);
  DROVER_RETURN_IF_ERROR(DeleteIsmCopy(client));
  if (!documents.ok()) return documents.status();
  return ParseIsmDocuments(*documents);
}

StatusOr<std::vector<std::string>> AttachIsmPolicies(RestClient& client,
                                                     const IsmAssignments& assignments) {
  std::vector<std::string> sentences;
  std::map<std::string, std::vector<std::string>> attached;  // indexes, by policy
  for (const IsmBatch& batch : MakeIsmBatches(assignments)) {
    Status status = AttachIsmBatch(client, batch);
    if (status.code() == StatusCode::kUnavailable) return status;
    if (!status.ok()) {
      sentences.push_back(DescribeIsmRefusal(batch, status));
      continue;
    }
    std::vector<std::string>& indices = attached[batch.assignment.policy];
    indices.insert(indices.end(), batch.indices.begin(), batch.indices.end());
  }
  for (const auto& [policy, indices] : attached) {
    sentences.push_back("ISM: policy " + policy + " manages " +
                        rollout::Join(indices, kMaxNamesInIsmReport) + " again");
  }
  return sentences;
}

StatusOr<IsmAssignments> RemoveDueDeletions(RestClient& client,
                                            const std::vector<std::string>& spared) {
  DROVER_ASSIGN_OR_RETURN(IsmAssignments managed, ReadIsmAssignments(client));
  for (const std::string& index : spared) managed.erase(index);
  DROVER_ASSIGN_OR_RETURN(IsmAssignments due,
                          FindDueDeletions(client, managed, /*keeps_states=*/true));
  json unmanaged;
  for (const char* name : kAutoManageSettings) unmanaged[name] = false;
  for (const IsmBatch& batch : MakeIsmBatches(due)) {
    // `remove` sets only one of them, so a template would take the index again.
    const Status is_kept_free =
        AskJson(client, {.method = "PUT",
                         .path = "/" + IsmTargets(batch.indices) + "/_settings",
                         .body = Dump(unmanaged),
                         .timeout = kIsmTimeout})
            .status();
    DROVER_RETURN_IF_ERROR(Annotate(
        SendIsmRequest(client, IsmRequest("remove", batch), batch.indices.size()),
        "send as an administrator: POST _plugins/_ism/remove/" + IsmTargets(batch.indices)));
    DROVER_RETURN_IF_ERROR(is_kept_free);
  }
  return due;
}

std::vector<std::string> DescribeDueDeletions(const IsmAssignments& due) {
  std::map<std::string, std::vector<std::string>> indices;  // by policy
  for (const auto& [index, assignment] : due) indices[assignment.policy].push_back(index);
  std::vector<std::string> sentences;
  sentences.reserve(indices.size());
  for (const auto& [policy, names] : indices) {
    sentences.push_back("ISM: policy " + policy + " would delete " +
                        rollout::Join(names, kMaxNamesInIsmReport) +
                        " at once, so it is not attached");
  }
  return sentences;
}

StatusOr<std::vector<std::string>> AttachUnlessDue(ClusterApi& api, IsmAssignments wanted,
                                                   const std::vector<std::string>& present) {
  IsmAssignments returning = wanted;
  for (const std::string& index : present) returning.erase(index);
  const StatusOr<IsmAssignments> due = api.FindDueDeletions(returning);
  if (due.status().code() == StatusCode::kUnavailable) return due.status();
  const IsmAssignments& withheld = due.ok() ? *due : returning;
  std::vector<std::string> names;
  for (const auto& [index, assignment] : withheld) {
    wanted.erase(index);
    names.push_back(index);
  }
  DROVER_ASSIGN_OR_RETURN(std::vector<std::string> sentences, api.AttachIsmPolicies(wanted));
  if (due.ok()) {
    std::ranges::move(DescribeDueDeletions(*due), std::back_inserter(sentences));
  } else {
    sentences.push_back(DescribeUnmanaged("it is unknown whether theirs would delete " +
                                          rollout::Join(names, kMaxNamesInIsmReport) + " (" +
                                          Message(due.status()) + ")"));
  }
  return sentences;
}

}  // namespace drover::opensearch
