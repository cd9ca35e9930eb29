// What was seen of an OpenSearch cluster, as plain structs (opensearch.md section 5, "Inputs").
#ifndef DROVER_CONTROLLER_MODEL_OBSERVATION_H_
#define DROVER_CONTROLLER_MODEL_OBSERVATION_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "common/base/time.h"
#include "controller/model/access_fault.h"
#include "controller/model/node_access.h"

namespace drover::rollout {

// One configured endpoint. `error` is empty where it answered.
struct EndpointView {
  std::string url;
  std::string node_name;  // of the node that answers there (GET /)
  std::string cluster_name, cluster_uuid;
  std::string error;
  // Of the certificate that it shows; nothing where it speaks plain HTTP or it could not be read.
  std::optional<Time> certificate_ends = std::nullopt;
  AccessFault fault = AccessFault::kOther;  // of `error`
  std::string certificate_issuer = {};
  bool other_scheme = false;  // it answers by HTTPS although `url` says HTTP, or the reverse
};

// Which cluster a client may talk to. Empty: any.
struct ClusterIdentity {
  std::string uuid = {};
  // Until a new cluster has reported its UUID: the names that its nodes can have.
  std::set<std::string> nodes = {};
  // Whoever answers is accepted, because the rollout compares the IDs of its nodes itself.
  bool by_node_ids = false;
  bool may_be_closed = false;  // so its ClosedEndpoints are asked too
  bool empty() const { return uuid.empty() && nodes.empty(); }
  bool operator==(const ClusterIdentity&) const = default;
};

// The cluster UUID that a node reports before it has joined a cluster.
inline constexpr char kNoClusterUuid[] = "_na_";

struct HealthView {
  std::string status;  // "green", "yellow", "red"
  bool timed_out = false;
  int nodes = 0, data_nodes = 0;
  int active_primary_shards = 0, active_shards = 0;
  int initializing = 0, relocating = 0, unassigned = 0, delayed_unassigned = 0;
  int in_flight_fetch = 0;
  int pending_tasks = 0;  // without the request that has read this
};

struct NodeView {
  std::string id, name;
  std::string version;  // of the process itself: /_nodes, never _cat (opensearch.md 1.1 step 9)
  std::string host, ip, transport_address, http_publish_address;
  std::vector<std::string> roles;
  std::map<std::string, std::string> attributes;
  std::vector<std::string> data_paths;  // settings path.data
  std::vector<std::string> repo_paths;  // settings path.repo
  std::optional<double> disk_used_percent;
  std::optional<double> heap_used_percent;
  // Of the processors that its process may use.
  std::optional<double> cpu_percent;
  uint64_t disk_free_bytes = 0;
  // Of the observation of a whole cluster; nothing, or empty, where the node was not asked.
  std::optional<std::map<std::string, std::string>> plugins;  // name → version
  std::map<std::string, std::string> settings;  // of its file and environment, what checks read
  std::optional<int64_t> max_file_descriptors;
  std::optional<uint64_t> breaker_trips;  // since it started
  std::optional<Millis> uptime;

  bool HasRole(const std::string& role) const;
  // cluster_manager, or master in 1.x.
  bool ManagerEligible() const;
  bool HoldsData() const;
};

enum class ShardState { kUnassigned, kInitializing, kStarted, kRelocating };

struct ShardView {
  std::string index;
  int shard = 0;
  bool primary = false;
  bool search_only = false;  // a search replica: it can never become the primary
  ShardState state = ShardState::kUnassigned;
  std::string node_id;             // empty while unassigned
  std::string relocating_node_id;  // target of a relocation
  std::string unassigned_reason;
  std::string allocation_status;  // "deciders_no": no node may take it
  // Why no data node could ever take this copy, in the cluster's words; empty where one could, or
  // where the cluster was not asked.
  std::string no_home;
  // Some of those nodes refuse it only until they run the version of its primary.
  bool home_after_upgrade = false;
  // It has failed index.allocation.max_retries times, so only a reroute tries it again.
  bool retries_exhausted = false;
  // OpenSearch's reason why it is unassigned now. Only a few copies have one; see AddNoHome.
  std::string explanation;

  // A primary that initializes where it lay is the only copy: nothing may cancel it.
  bool RecoversFromAnother() const;
};

struct IndexView {
  std::string name, uuid;
  bool open = true, hidden = false;
  int shards = 0, replicas = 0;
  std::string auto_expand_replicas;  // "false" or empty where off
  std::string created_version;       // index.version.created, decoded: "2.17.1"
  // A restore keeps it. Nothing where the cluster does not say.
  std::optional<Time> created_at = std::nullopt;
  std::string wait_for_active_shards;
  // index.routing.allocation.* and other index settings that checks read, flat.
  std::map<std::string, std::string> settings;
  std::optional<uint64_t> docs;  // primaries; unknown for a closed index
  uint64_t store_bytes = 0;
  // Of the primaries, where it was asked for: operations there ever were, and how many of them
  // clients have made since the nodes started.
  std::optional<uint64_t> operations = std::nullopt;
  uint64_t new_operations = 0;
  std::optional<uint64_t> primary_bytes = std::nullopt;  // unknown for a closed index
};

// An index template of either kind, or a component template, with the settings that checks read.
struct TemplateView {
  std::string name;
  std::map<std::string, std::string> settings;
};

struct RepositoryView {
  std::string name, type;
  bool exists = false;
  std::map<std::string, std::string> settings;
  // Node ids that could write and read it; filled by a verification.
  bool verified = false;
  std::vector<std::string> verified_node_ids;
  std::string verify_error;
};

// What a rollout writes into its snapshot's metadata: enough for another controller to go on where
// nothing of this one is left (drover cluster adopt).
struct SnapshotOrigin {
  std::string rollout, cluster_uuid;
  std::string from_version, to_version;
  // Settings that the rollout changes → what they were before; no value: not set.
  std::map<std::string, std::optional<std::string>> settings;
  std::vector<std::string> policies;               // that were running before
  std::map<std::string, std::string> images = {};  // new image → the one that it replaces
  bool mixed_versions = false;                     // Plan::mixed_versions
  bool operator==(const SnapshotOrigin&) const = default;
};

struct SnapshotView {
  std::string repository, name;
  std::optional<SnapshotOrigin> origin;  // where a rollout took it
  std::string state;  // IN_PROGRESS, SUCCESS, PARTIAL, FAILED; empty where it does not exist
  std::string version;
  std::vector<std::string> indices;
  std::vector<std::string> data_streams;  // their backing indexes are among `indices`
  int shards_total = 0, shards_done = 0, shards_failed = 0;
  uint64_t bytes_total = 0, bytes_done = 0;
  Time started_at{}, ended_at{};
  std::vector<std::string> failures;
};

// The newest successful snapshot in the repository that the next one goes into.
struct SnapshotBase {
  std::string repository = {};
  std::string name = {};  // empty: there is none
  Time started_at{};
  std::map<std::string, uint64_t> index_bytes = {};
  std::string error = {};  // why the rest is incomplete
};

// A snapshot management policy of the index-management plugin; its absence is an empty list.
struct SnapshotPolicyView {
  std::string name;
  bool enabled = false;
};

// The shard recoveries that run now, summed up.
struct RecoveryView {
  int shards = 0;
  uint64_t bytes_done = 0, bytes_total = 0;
  uint64_t files_done = 0, files_total = 0;
  uint64_t translog_done = 0;  // operations replayed
};

// A running reindex, update by query or delete by query. It ends when a node that it reads from
// stops.
struct TaskView {
  std::string id, action;
  uint64_t done = 0, total = 0;  // documents
  Millis running{};
  std::string ToString() const;  // "reindex task ID (150 of 6000 documents)"
};

// What a permission is needed for.
enum class PermissionUse { kEveryRollout, kSnapshot, kUpgradeRepository, kOptional };

struct PermissionView {
  std::string action;  // as a role names it
  PermissionUse use = PermissionUse::kEveryRollout;
  bool denied = false;
  std::string error = {};  // the refusal, or why the cluster could not be asked
};
// From the result of a request that needs `action`.
inline PermissionView PermissionOf(const std::string& action, PermissionUse use,
                                   const Status& result) {
  return {action, use, result.code() == StatusCode::kPermissionDenied, Message(result)};
}

// Why a shard is not assigned.
struct AllocationExplanation {
  std::string text = {};  // in the cluster's words; empty if every shard is assigned
  std::string index = {};
  bool primary = false;
};

// Kind, such as "ISM policy" → ID → a number that changes when a user edits it. No value: that kind
// could not be read.
using PluginObjects = std::map<std::string, std::optional<std::map<std::string, uint64_t>>>;

struct ClusterObservation {
  Time at{};
  std::vector<EndpointView> endpoints;
  std::string cluster_name, cluster_uuid;
  HealthView health;
  std::vector<NodeView> nodes;
  std::string manager_node_id;
  std::vector<std::string> last_committed_config, last_accepted_config;        // node ids
  std::vector<std::string> voting_exclusions;                                  // node names or ids
  std::map<std::string, std::string> persistent_settings, transient_settings;  // flat
  std::vector<IndexView> indices;
  std::vector<TemplateView> templates;
  std::vector<ShardView> shards;
  std::optional<int> max_shards_per_node;  // effective
  // The same of searchable snapshots, which have nodes of their own; nothing where they count with
  // the others.
  std::optional<int> max_remote_shards_per_node;
  // Indexes that other clusters follow (cross-cluster replication).
  StatusOr<int> replicated_indices = 0;
  std::string low_disk_watermark;  // effective: "85%"
  std::string high_disk_watermark, flood_disk_watermark;
  bool disk_threshold_enabled = true;
  StatusOr<std::vector<SnapshotPolicyView>> snapshot_policies = std::vector<SnapshotPolicyView>();
  bool snapshot_running = false;
  RecoveryView recovery;
  AllocationExplanation explanation;  // only where it was asked for
  // What the security plugin would change of its configuration after an upgrade; the same.
  std::string security_upgrade;
  std::vector<TaskView> tasks;
  std::string tasks_error;  // why `tasks` may be incomplete
  // Node name → why it rejects requests. Only where it was asked for. `nodes` may lack such a node.
  std::map<std::string, std::string> rejections;
  // With IndexView::operations: the kinds whose indexes also change by themselves.
  PluginObjects plugin_objects;

  const NodeView* NodeNamed(const std::string& name) const;
  const NodeView* NodeWithId(const std::string& id) const;
  // The only node that may be cluster manager; null where there are several.
  const NodeView* SoleManager() const;
};

// A certificate that a node shows to clients ("http") or to the other nodes ("transport").
struct NodeCertificateView {
  std::string node, layer;
  Time ends{};
};

// How a node was started.
struct StartView {
  std::map<std::string, std::string> settings;  // of its file and environment, beside NodeView's
  std::vector<std::string> bound_addresses;     // where it listens to other nodes
};

struct SearchContexts {
  uint64_t scrolls = 0, points_in_time = 0;
};

// A file that analyzers read when an index is opened, as one node reads it now.
struct AnalysisFileView {
  enum class State {
    kLoads,
    kFaulty,
    kUntestable,  // no endpoint leads to the node, or the analyzer works only inside its index
    kUnanswered
  };
  std::string file;  // as the settings name it, usually relative to the configuration directory
  std::string node;
  std::vector<std::string> indexes;  // those that use it and have a shard on the node
  State state = State::kLoads;
  std::string reason = {};  // of any other state than kLoads
};

// What only checks ask, and not of a cluster that is being rolled all the time. Nothing where the
// cluster did not say: it has no such plugin, is too old, or the user may not ask.
struct Inspection {
  std::optional<std::vector<NodeCertificateView>> certificates;
  // Whether the security plugin takes Drover's client certificate for the admin's.
  std::optional<bool> admin;
  // k-NN indexes with a field whose engine is nmslib.
  std::optional<std::set<std::string>> nmslib_indices;
  std::map<std::string, uint64_t> stored_bytes;  // node id → its shards on disk
  std::map<std::string, StartView> starts;       // node id → how it was started
  // Templates that name the nmslib engine, by their REST path: "_index_template/NAME".
  std::optional<std::set<std::string>> nmslib_templates = std::nullopt;
  // Node name → its open scroll and point-in-time contexts.
  std::optional<std::map<std::string, SearchContexts>> search_contexts = std::nullopt;
  StatusOr<std::vector<AnalysisFileView>> analysis_files = std::vector<AnalysisFileView>();
  Security security = Security::kUnknown;
  // Those with a field of the type wildcard, while the cluster runs 2.x.
  std::optional<std::set<std::string>> wildcard_indices = std::set<std::string>();
};

// A condition that _cluster/health can wait for by itself.
struct HealthCondition {
  std::optional<int> nodes;  // wait_for_nodes, exactly
  std::string status;        // wait_for_status; empty: any
  bool no_initializing_shards = false;
  bool no_relocating_shards = false;
  bool operator==(const HealthCondition&) const = default;
};

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_MODEL_OBSERVATION_H_
