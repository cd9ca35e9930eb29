// ClusterApi over REST.
#include <algorithm>
#include <atomic>
#include <chrono>
#include <mutex>
#include <nlohmann/json.hpp>
#include <thread>
#include <utility>

#include "common/base/words.h"
#include "controller/opensearch/cluster_api.h"
#include "controller/opensearch/contents.h"
#include "controller/opensearch/health_path.h"
#include "controller/opensearch/http/rest_client.h"
#include "controller/opensearch/inspect.h"
#include "controller/opensearch/no_home.h"
#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"
#include "controller/opensearch/parse/parse_cluster.h"
#include "controller/opensearch/parse/parse_indices.h"
#include "controller/opensearch/parse/parse_snapshots.h"
#include "controller/opensearch/permissions.h"
#include "controller/opensearch/plugin_objects.h"
#include "controller/opensearch/rejections.h"
#include "controller/opensearch/retry_shards.h"
#include "controller/opensearch/routing.h"
#include "controller/opensearch/security_check.h"
#include "controller/opensearch/settings_calls.h"
#include "controller/opensearch/snapshots/data_streams.h"
#include "controller/opensearch/snapshots/ism.h"
#include "controller/opensearch/snapshots/repositories.h"
#include "controller/opensearch/snapshots/restorable.h"
#include "controller/opensearch/snapshots/restore_calls.h"
#include "controller/opensearch/snapshots/searchable_snapshots.h"
#include "controller/opensearch/snapshots/snapshot_calls.h"
#include "controller/opensearch/snapshots/write_aliases.h"

namespace drover::opensearch {
namespace {

using std::chrono::steady_clock;

constexpr long kNotFound = 404;
constexpr long kTimedOut = 408;
constexpr long kConflict = 409;
// A shard without a primary is waited for 60 s by the cluster itself; then it is a partial failure.
constexpr Millis kExclusionWait{30'000};
constexpr Millis kFlushTimeout{90'000};
constexpr Millis kRepositoryTimeout{60'000};
constexpr Millis kListTimeout{60'000};
// One long poll. Short enough that an endpoint that hangs is left in time, long enough that the
// cluster does the waiting.
constexpr Millis kLongestPoll{20'000};
constexpr Millis kPollMargin{5'000};
// Between two rounds in which no endpoint answered.
constexpr Millis kPauseBetweenRounds{200};

std::string SnapshotPath(const std::string& repository, const std::string& name) {
  return "/_snapshot/" + Escape(repository) + "/" + Escape(name);
}

bool ReasonHas(const RestAnswer& answer, const char* part) {
  return FailureReason(answer).find(part) != std::string::npos;
}

class RestClusterApi final : public ClusterApi {
 public:
  RestClusterApi(const rollout::ClusterSpec& spec, fleet::Tunnels* tunnels)
      : client_(spec, OptionsFor(spec, tunnels)) {}

  void Bind(const rollout::ClusterIdentity& identity) override { client_.Bind(identity); }

  StatusOr<rollout::ClusterObservation> Observe() override { return ObserveCluster(client_); }
  StatusOr<rollout::ClusterObservation> ObserveForGate() override {
    return ObserveCluster(client_, /*gates=*/true);
  }

  std::vector<rollout::EndpointView> Identify() override {
    const auto seen = IdentifyEndpoints(client_);
    return seen.ok() ? *seen : std::vector<rollout::EndpointView>();
  }

  StatusOr<std::vector<rollout::NodeView>> Nodes() override { return ObserveNodes(client_); }
  StatusOr<std::vector<rollout::NodeView>> NodesWithPlugins() override {
    return ObserveNodesWithPlugins(client_);
  }
  StatusOr<rollout::HealthView> Health() override { return ObserveHealth(client_); }
  StatusOr<rollout::ClusterObservation> ObserveState(bool shards) override {
    return ObserveClusterState(client_, shards);
  }
  StatusOr<WireAnswer> Read(const WireRequest& request) override {
    DROVER_ASSIGN_OR_RETURN(RestAnswer answer, client_.Call({request.method, request.path,
                                                             request.body, request.timeout}));
    return WireAnswer{answer.status, std::move(answer.body)};
  }
  std::optional<bool> IsEmpty() override { return ObserveWhetherEmpty(client_); }
  StatusOr<rollout::ClusterObservation> ObserveDisks() override {
    return opensearch::ObserveDisks(client_);
  }
  StatusOr<std::string> WriteBlocks() override { return ObserveWriteBlocks(client_); }
  StatusOr<std::map<std::string, std::string>> Rejections() override {
    return ObserveRejections(client_);
  }

  StatusOr<rollout::HealthView> AwaitHealth(const rollout::HealthCondition& condition,
                                            Millis timeout,
                                            const std::vector<std::string>& avoid_nodes) override {
    const auto deadline = steady_clock::now() + timeout;
    LearnNames(avoid_nodes);
    for (size_t failures = 1;; ++failures) {
      const auto left =
          std::max(Millis(0), std::chrono::duration_cast<Millis>(deadline - steady_clock::now()));
      const Millis poll = std::min(left, kLongestPoll);
      StatusOr<rollout::HealthView> health = PollHealth(condition, poll, avoid_nodes);
      if (health.ok()) {
        if (!health->timed_out || poll == left) return health;
        failures = 0;
        continue;
      }
      if (health.status().code() != StatusCode::kUnavailable) return health.status();
      if (steady_clock::now() + kPauseBetweenRounds >= deadline) {
        // One endpoint without a cluster manager can use up all of the time.
        if (failures >= client_.endpoints().size() || !Health().ok()) return health.status();
        return PollHealth(condition, kPauseBetweenRounds, avoid_nodes);
      }
      if (failures % client_.endpoints().size() == 0) {
        std::this_thread::sleep_for(kPauseBetweenRounds);
      }
    }
  }

  Status PutSettings(const SettingChanges& persistent, const SettingChanges& transient) override {
    return opensearch::PutSettings(client_, persistent, transient);
  }
  StatusOr<std::vector<std::string>> RestoreTransientSettings(
      const std::map<std::string, std::string>& settings) override {
    return opensearch::RestoreTransientSettings(client_, settings);
  }
  StatusOr<std::vector<std::string>> ClearArchivedSettings() override {
    return opensearch::ClearArchivedSettings(client_);
  }

  rollout::ClusterContents ReadContents(bool count) override {
    return opensearch::ReadContents(client_, count);
  }
  StatusOr<rollout::Routing> ReadRouting() override { return opensearch::ReadRouting(client_); }
  Status StartUnmarkedIndexes(const rollout::WriteMarks& marks) override {
    DROVER_ASSIGN_OR_RETURN(const std::vector<rollout::NodeView> nodes, Nodes());
    return opensearch::StartUnmarkedIndexes(client_, marks, nodes);
  }
  Status CloseIndex(const std::string& index) override {
    return Ask({.method = "POST",
                .path = "/" + Escape(index) + "/_close?wait_for_active_shards=1",
                .timeout = kFlushTimeout})
        .status();
  }

  void AddOperations(rollout::ClusterObservation* seen) override {
    const StatusOr<RestAnswer> answer = client_.Call(
        {.path = "/_stats/indexing,docs?level=shards&expand_wildcards=all&"
                 "forbid_closed_indices=false&filter_path=indices.*.shards.*.routing.primary,"
                 "indices.*.shards.*.docs.count,"
                 "indices.*.shards.*.seq_no.max_seq_no,"
                 "indices.*.shards.*.indexing.index_total,"
                 "indices.*.shards.*.indexing.delete_total"});
    if (answer.ok() && answer->status < 400) {
      AddIndexOperations(ParseJson(answer->body), seen->indices);
    }
    AddPluginObjects(client_, seen);
  }

  StatusOr<std::vector<std::string>> KeepSnapshotsRestorable(
      const std::map<std::string, uint64_t>& used) override {
    return opensearch::KeepSnapshotsRestorable(client_, used);
  }

  Status Flush() override {
    const RestRequest request{.method = "POST", .path = "/_flush", .timeout = kFlushTimeout};
    DROVER_ASSIGN_OR_RETURN(const RestAnswer answer, client_.Call(request));
    if (answer.status < 400 || answer.status == kConflict) return OkStatus();
    return FailureStatus(request, answer);
  }

  Status AddVotingExclusions(const std::vector<std::string>& node_names) override {
    const std::string names = Joined(node_names, ",", Escape);
    return Exclusions({.method = "POST",
                       .path = "/_cluster/voting_config_exclusions?node_names=" + names +
                               "&timeout=" + std::to_string(kExclusionWait.count()) + "ms",
                       .timeout = kExclusionWait + kPollMargin});
  }

  Status ClearVotingExclusions() override {
    return Exclusions({.method = "DELETE",
                       .path = "/_cluster/voting_config_exclusions?wait_for_removal=false",
                       .timeout = kSettingsTimeout});
  }

  Status RetryFailedShards() override { return RetryShards(client_); }
  Status RetryUnassignedShards() override { return opensearch::RetryUnassignedShards(client_); }

  StatusOr<std::string> CheckSecurityUpgrade() override {
    return opensearch::CheckSecurityUpgrade(client_);
  }

  rollout::Inspection Inspect(const rollout::ClusterObservation& seen) override {
    return InspectCluster(client_, seen);
  }
  std::vector<rollout::PermissionView> ProbePermissions(
      const rollout::ClusterObservation& seen) override {
    return opensearch::ProbePermissions(client_, seen);
  }
  Status ReloadSecurity() override { return opensearch::ReloadSecurity(client_); }
  std::optional<bool> IsAdmin() override { return opensearch::IsAdmin(client_); }

  StatusOr<rollout::AllocationExplanation> ExplainAllocation() override {
    return ExplainFirstUnassigned(client_);
  }

  StatusOr<rollout::RepositoryView> GetRepository(const std::string& name) override {
    const RestRequest request{.path = "/_snapshot/" + Escape(name)};
    DROVER_ASSIGN_OR_RETURN(const RestAnswer answer, client_.Call(request));
    if (answer.status == 404 && ReasonHas(answer, "repository_missing_exception")) {
      return ParseRepository(nlohmann::json(), name);
    }
    DROVER_ASSIGN_OR_RETURN(const nlohmann::json json, SuccessJson(request, answer));
    return ParseRepository(json, name);
  }

  StatusOr<std::vector<rollout::RepositoryView>> RepositoriesInUse(
      const rollout::ClusterObservation& seen) override {
    return opensearch::RepositoriesInUse(client_, seen);
  }

  Status RegisterRepository(const rollout::RepositorySpec& spec) override {
    RestRequest request{.method = "PUT",
                        .path = "/_snapshot/" + Escape(spec.repository),
                        .timeout = kRepositoryTimeout};
    nlohmann::json settings = nlohmann::json::object();
    for (const auto& [key, value] : spec.settings) settings[key] = value;
    request.body = Dump({{"type", spec.type}, {"settings", settings}});
    return Ask(request).status();
  }

  Status ProbeRepository(const rollout::RepositorySpec& stored,
                         const std::string& snapshot) override {
    const std::lock_guard lock(probe_mutex_);
    return opensearch::ProbeRepository(*this, stored, snapshot);
  }

  StatusOr<std::vector<rollout::RepositoryView>> ListRepositories() override {
    DROVER_ASSIGN_OR_RETURN(const nlohmann::json json, Ask({.path = "/_snapshot"}));
    std::vector<rollout::RepositoryView> views;
    for (const auto& [name, repository] : json.items()) {
      views.push_back(ParseRepository(json, name));
    }
    return views;
  }

  Status DeleteRepository(const std::string& name) override {
    return Delete("/_snapshot/" + Escape(name));
  }

  Status CleanUpRepository(const std::string& name) override {
    return Ask({.method = "POST",
                .path = "/_snapshot/" + Escape(name) + "/_cleanup",
                .timeout = kRepositoryTimeout})
        .status();
  }

  StatusOr<rollout::RepositoryView> VerifyRepository(const std::string& name) override {
    DROVER_ASSIGN_OR_RETURN(rollout::RepositoryView view, GetRepository(name));
    const RestRequest request{.method = "POST",
                              .path = "/_snapshot/" + Escape(name) + "/_verify",
                              .timeout = kRepositoryTimeout};
    DROVER_ASSIGN_OR_RETURN(const RestAnswer answer, client_.Call(request));
    if (answer.status >= 400) {
      view.verify_error = ExplainVerification(FailureReason(answer));
      return view;
    }
    DROVER_ASSIGN_OR_RETURN(const nlohmann::json json, SuccessJson(request, answer));
    view.verified_node_ids = ParseVerifiedNodes(json);
    // A disabled repository passes OpenSearch's verification.
    DROVER_ASSIGN_OR_RETURN(view.verify_error, WhyUnreadable(*this, name));
    if (view.verified_node_ids.empty()) view.verify_error = "no node verified it";
    view.verified = view.verify_error.empty();
    return view;
  }

  Status BeginSnapshot(const std::string& repository, const std::string& name) override {
    return opensearch::BeginSnapshot(client_, repository, name, nlohmann::json());
  }
  Status BeginRolloutSnapshot(const std::string& repository, const std::string& name,
                              const rollout::SnapshotOrigin& origin) override {
    return opensearch::BeginSnapshot(client_, repository, name, ToMetadata(origin));
  }

  StatusOr<rollout::SnapshotView> GetSnapshot(const std::string& repository,
                                              const std::string& name) override {
    return opensearch::GetSnapshot(client_, repository, name);
  }

  StatusOr<std::vector<rollout::SnapshotView>> ListSnapshots(
      const std::string& repository) override {
    DROVER_ASSIGN_OR_RETURN(
        const nlohmann::json json,
        Ask({.path = SnapshotPath(repository, "_all"), .timeout = kListTimeout}));
    return ParseSnapshots(json, repository);
  }

  std::optional<uint64_t> SnapshotBytes(const std::string& repository,
                                        const std::string& name) override {
    const auto status =
        Ask({.path = SnapshotPath(repository, name) + "/_status?filter_path=snapshots.stats",
             .timeout = kListTimeout});
    return status.ok() ? ParseSnapshotBytes(*status) : std::nullopt;
  }

  rollout::SnapshotBase NewestSnapshot(const std::string& repository) override {
    return opensearch::NewestSnapshot(client_, repository);
  }

  Status DeleteSnapshot(const std::string& repository, const std::string& name) override {
    return opensearch::DeleteSnapshot(client_, repository, name);
  }

  Status BeginRestore(const rollout::RestorePlan& plan, bool sample) override {
    return opensearch::BeginRestore(client_, plan, sample);
  }
  Status BeginUnmanagedRestore(const rollout::RestorePlan& plan) override {
    return opensearch::BeginRestore(client_, plan, /*sample=*/false, /*unmanaged=*/true);
  }
  StatusOr<IsmAssignments> ReadIsmAssignments(const rollout::SnapshotView& snapshot) override {
    return opensearch::ReadIsmAssignments(client_, snapshot);
  }
  StatusOr<std::vector<std::string>> AttachIsmPolicies(const IsmAssignments& wanted) override {
    return opensearch::AttachIsmPolicies(client_, wanted);
  }
  StatusOr<IsmAssignments> FindDueDeletions(const IsmAssignments& assignments) override {
    return opensearch::FindDueDeletions(client_, assignments);
  }
  StatusOr<IsmAssignments> RemoveDueDeletions(const std::vector<std::string>& spared) override {
    return opensearch::RemoveDueDeletions(client_, spared);
  }
  Status ValidateRestore(const rollout::RestorePlan& plan) override {
    return opensearch::ValidateRestore(client_, plan);
  }
  StatusOr<std::vector<std::string>> RolledOverStreams(const rollout::SnapshotView& of) override {
    return opensearch::RolledOverStreams(client_, of);
  }
  StatusOr<std::vector<std::string>> RemovePlaceholders() override {
    return opensearch::RemovePlaceholders(client_);
  }
  StatusOr<std::vector<std::string>> RestoreWriteAliases(const std::string& repository,
                                                         const std::string& snapshot) override {
    DROVER_ASSIGN_OR_RETURN(const rollout::SnapshotView view, GetSnapshot(repository, snapshot));
    if (view.state != "SUCCESS") return NotFound("snapshot " + snapshot + " is not complete");
    return opensearch::RestoreWriteAliases(client_, view.started_at);
  }
  StatusOr<RestoreProgress> LookAtRestore(const std::vector<std::string>& indices) override {
    return opensearch::LookAtRestore(client_, indices);
  }
  std::vector<std::string> KeptForAdmin(const std::string& repository, const std::string& snapshot,
                                        const std::vector<std::string>& indices) override {
    return opensearch::KeptForAdmin(client_, repository, snapshot, indices);
  }
  StatusOr<std::map<std::string, std::vector<std::string>>> MissingPipelines(
      const std::vector<std::string>& indices) override {
    return opensearch::MissingPipelines(client_, indices);
  }
  StatusOr<uint64_t> CountDocuments(const std::string& index) override {
    return opensearch::CountDocuments(client_, index);
  }
  Status DeleteIndex(const std::string& index) override { return Delete("/" + Escape(index)); }

  Status StopSnapshotPolicy(const std::string& name) override { return SetPolicy(name, "_stop"); }
  Status StartSnapshotPolicy(const std::string& name) override { return SetPolicy(name, "_start"); }

 private:
  StatusOr<nlohmann::json> Ask(const RestRequest& request) { return AskJson(client_, request); }

  // NOT_FOUND where there is nothing.
  Status Delete(const std::string& path) {
    const RestRequest request{.method = "DELETE", .path = path, .timeout = kRepositoryTimeout};
    DROVER_ASSIGN_OR_RETURN(const RestAnswer answer, client_.Call(request));
    if (answer.status == 404) return NotFound(FailureReason(answer));
    return answer.status < 400 ? OkStatus() : FailureStatus(request, answer);
  }

  // Its success has no body.
  Status Exclusions(const RestRequest& request) {
    DROVER_ASSIGN_OR_RETURN(const RestAnswer answer, client_.Call(request));
    return answer.status < 400 ? OkStatus() : FailureStatus(request, answer);
  }

  // One poll at one endpoint.
  StatusOr<rollout::HealthView> PollHealth(const rollout::HealthCondition& condition, Millis wait,
                                           const std::vector<std::string>& avoid_nodes) {
    const RestRequest request{.path = HealthPath(condition, wait), .timeout = wait + kPollMargin};
    DROVER_ASSIGN_OR_RETURN(const RestAnswer answer, client_.CallOnce(request, avoid_nodes));
    DROVER_ASSIGN_OR_RETURN(const nlohmann::json json, SuccessJson(request, answer, kTimedOut));
    rollout::HealthView health = ParseHealthAfterEvents(json);
    // 408 without a health: the cluster itself ran out of time, for lack of a manager for example.
    if (health.status.empty()) return Unavailable(Message(FailureStatus(request, answer)));
    health.timed_out = health.timed_out || answer.status == kTimedOut;
    return health;
  }

  // Which endpoint is which node, where that matters and is not known yet.
  void LearnNames(const std::vector<std::string>& avoid_nodes) {
    if (avoid_nodes.empty() || names_asked_.exchange(true)) return;
    // Without an answer no endpoint can be told from another; the poll itself reports what is
    // wrong.
    (void)IdentifyEndpoints(client_).status();
  }

  Status SetPolicy(const std::string& name, const std::string& verb) {
    const RestRequest request{.method = "POST",
                              .path = "/_plugins/_sm/policies/" + Escape(name) + "/" + verb};
    DROVER_ASSIGN_OR_RETURN(const RestAnswer answer, client_.Call(request));
    // 404: somebody has deleted it meanwhile, or there is no such plugin.
    if (answer.status < 400 || answer.status == kNotFound ||
        ReasonHas(answer, "no handler found") || ReasonHas(answer, "no such index [_plugins]")) {
      return OkStatus();
    }
    return FailureStatus(request, answer);
  }

  RestClient client_;
  std::atomic<bool> names_asked_{false};
  std::mutex probe_mutex_;  // all probes use one name
};

}  // namespace

StatusOr<std::shared_ptr<ClusterApi>> MakeRestClusterApi(const rollout::ClusterSpec& spec,
                                                         fleet::Tunnels* tunnels) {
  if (spec.endpoints.empty()) {
    return InvalidArgument("cluster " + spec.name + ": endpoints is empty; add at least one");
  }
  for (const std::string& endpoint : spec.endpoints) {
    if (endpoint.find('@') != std::string::npos) {
      return InvalidArgument("cluster " + spec.name +
                             ": an endpoint contains a user or password; move them to auth");
    }
  }
  DROVER_RETURN_IF_ERROR(LoadConnectionSettings(spec).status());
  return std::shared_ptr<ClusterApi>(std::make_shared<RestClusterApi>(spec, tunnels));
}

}  // namespace drover::opensearch
