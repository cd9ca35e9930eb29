#include "controller/opensearch/snapshots/snapshot_calls.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"
#include "controller/opensearch/parse/parse_snapshots.h"

namespace drover::opensearch {
namespace {

constexpr Millis kLookTimeout{60'000};
// The cluster answers once every file that no other snapshot refers to is gone. Less than drover
// itself waits (ten minutes).
constexpr Millis kDeleteTimeout{300'000};

std::string PathOf(const std::string& repository, const std::string& name) {
  return "/_snapshot/" + Escape(repository) + "/" + Escape(name);
}

bool IsPassing(long status) {
  return status == 429 || status == 502 || status == 503 || status == 504;
}

// One endpoint only: the cluster goes on reading the repository after a timeout.
StatusOr<nlohmann::json> ReadRepository(RestClient& client, const std::string& path) {
  const RestRequest request{.path = path};
  DROVER_ASSIGN_OR_RETURN(const RestAnswer answer, client.CallOnce(request, {}));
  return SuccessJson(request, answer);
}

}  // namespace

rollout::SnapshotBase NewestSnapshot(RestClient& client, const std::string& repository) {
  rollout::SnapshotBase base{.repository = repository};
  const auto listed = ReadRepository(
      client, PathOf(repository, "_all") +
                  "?filter_path=snapshots.snapshot,snapshots.state,snapshots.start_time_in_millis");
  if (!listed.ok()) {
    base.error = "the snapshots cannot be listed: " + Message(listed.status());
    return base;
  }
  for (const rollout::SnapshotView& one : ParseSnapshots(*listed, repository)) {
    if (one.state != "SUCCESS" || one.started_at < base.started_at) continue;
    base.name = one.name;
    base.started_at = one.started_at;
  }
  if (base.name.empty()) return base;
  const auto status = ReadRepository(
      client, PathOf(repository, base.name) +
                  "/_status?filter_path=snapshots.indices.*.stats.total.size_in_bytes");
  if (!status.ok()) {
    base.error =
        "the size of snapshot " + base.name + " cannot be read: " + Message(status.status());
    return base;
  }
  for (const nlohmann::json& entry : At(*status, {"snapshots"})) {
    for (const auto& [index, stats] : At(entry, {"indices"}).items()) {
      base.index_bytes[index] = Unsigned(At(stats, {"stats", "total", "size_in_bytes"}));
    }
  }
  return base;
}

Status BeginSnapshot(RestClient& client, const std::string& repository, const std::string& name,
                     const nlohmann::json& metadata) {
  RestRequest request{.method = "PUT",
                      .path = PathOf(repository, name),
                      .timeout = kLookTimeout,
                      .repeatable = false};
  // "*" alone leaves closed indices out.
  nlohmann::json body = {{"indices", "*"},
                         {"expand_wildcards", "all"},
                         {"ignore_unavailable", false},
                         {"include_global_state", true},
                         {"partial", false}};
  if (!metadata.is_null()) body["metadata"] = metadata;
  request.body = Dump(body);
  DROVER_ASSIGN_OR_RETURN(const RestAnswer answer, client.Call(request));
  if (answer.status < 400) return OkStatus();
  if (FailureReason(answer).find("snapshot with the same name") != std::string::npos) {
    return AlreadyExists("repository " + repository + " has a snapshot " + name + " already");
  }
  return FailureStatus(request, answer);
}

StatusOr<rollout::SnapshotView> GetSnapshot(RestClient& client, const std::string& repository,
                                            const std::string& name) {
  // Unfiltered, it lists every shard.
  const RestRequest status{.path = "/_snapshot/" + Escape(repository) +
                                   "/_status?filter_path=snapshots.snapshot,"
                                   "snapshots.shards_stats,snapshots.stats",
                           .timeout = kLookTimeout};
  DROVER_ASSIGN_OR_RETURN(const RestAnswer listed, client.Call(status));
  DROVER_ASSIGN_OR_RETURN(const nlohmann::json running, SuccessJson(status, listed));
  if (auto view = ParseRunningSnapshot(running, repository, name)) return *view;
  const RestRequest request{.path = PathOf(repository, name), .timeout = kLookTimeout};
  DROVER_ASSIGN_OR_RETURN(const RestAnswer answer, client.Call(request));
  rollout::SnapshotView none;
  none.repository = repository;
  none.name = name;
  const bool missing =
      answer.status == 404 &&
      FailureReason(answer).find("snapshot_missing_exception") != std::string::npos;
  if (missing) return none;
  DROVER_ASSIGN_OR_RETURN(const nlohmann::json json, SuccessJson(request, answer));
  if (!At(json, {"snapshots"}).is_array()) {
    return FailedPrecondition(answer.endpoint + " answered GET " + request.path +
                              " without a list of snapshots");
  }
  for (rollout::SnapshotView& view : ParseSnapshots(json, repository)) {
    if (view.name == name) return std::move(view);
  }
  return none;
}

Status DeleteSnapshot(RestClient& client, const std::string& repository, const std::string& name) {
  const RestRequest request{.method = "DELETE",
                            .path = PathOf(repository, name),
                            .timeout = kDeleteTimeout,
                            .repeatable = false};
  DROVER_ASSIGN_OR_RETURN(const RestAnswer answer, client.Call(request));
  if (answer.status < 400) return OkStatus();
  if (answer.status == 404) return NotFound(FailureReason(answer));
  const Status failure = FailureStatus(request, answer);
  return IsPassing(answer.status) ? Unavailable(Message(failure)) : failure;
}

}  // namespace drover::opensearch
