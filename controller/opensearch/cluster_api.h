// One OpenSearch cluster over REST (opensearch.md sections 1, 2 and 4b; "Conventions").
#ifndef DROVER_CONTROLLER_OPENSEARCH_CLUSTER_API_H_
#define DROVER_CONTROLLER_OPENSEARCH_CLUSTER_API_H_

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "common/base/time.h"
#include "controller/model/cluster_spec.h"
#include "controller/model/observation.h"
#include "controller/opensearch/http/transport.h"
#include "controller/rollout/planning/inventory.h"
#include "controller/rollout/planning/snapshots/restore.h"

namespace drover::fleet {
class Tunnels;
}  // namespace drover::fleet

namespace drover::opensearch {

// Setting → value; no value puts the default back (null).
using SettingChanges = std::map<std::string, std::optional<std::string>>;

// How far a restore of some indexes has come.
struct RestoreProgress {
  int shards_total = 0, shards_done = 0;  // primaries; an index that is not there yet counts one
  uint64_t bytes_total = 0, bytes_done = 0;
  // Of shards that the cluster has given up, a sentence each.
  std::vector<std::string> failures;
  bool Ended() const { return shards_done == shards_total || !failures.empty(); }
};

struct IsmAssignment {
  std::string policy;
  std::string state;  // empty: the policy's default state
  auto operator<=>(const IsmAssignment&) const = default;
};
using IsmAssignments = std::map<std::string, IsmAssignment>;  // by index

// Every call blocks until it ends or its time is over, and may be called from several threads. An
// endpoint that does not answer is skipped and the next one asked; UNAVAILABLE only where none
// answers, with each endpoint's reason in the message. UNAUTHENTICATED and PERMISSION_DENIED are
// the cluster's 401 and 403. Other answers that are no success: FAILED_PRECONDITION with the
// cluster's own reason.
class ClusterApi {
 public:
  virtual ~ClusterApi() = default;

  // From now on an endpoint of another cluster counts as unreachable, and is sent nothing but GET
  // /. A client that was never bound binds itself to the first cluster that it observes.
  virtual void Bind(const rollout::ClusterIdentity& /*identity*/) {}

  // Everything that the checks and the batch rules read, as of now. Asks every endpoint for its
  // identity, the rest of one of them.
  virtual StatusOr<rollout::ClusterObservation> Observe() = 0;

  // The same without what no gate reads: a large cluster, or a node that has just started, takes
  // long to say it.
  virtual StatusOr<rollout::ClusterObservation> ObserveForGate() { return Observe(); }

  // Who answers at each endpoint, asked side by side and within seconds, in their order; where one
  // does not, its `error` says why.
  virtual std::vector<rollout::EndpointView> Identify() { return {}; }

  // Of a service alone: OK where `url`, the address of its member on `host`, answers 200.
  virtual Status AskMember(const std::string& /*host*/, const std::string& /*url*/) {
    return Unimplemented("only the members of a service have an address of their own");
  }

  // The nodes alone. UNAVAILABLE if the only nodes that answer have no cluster manager, except in a
  // cluster of one node.
  virtual StatusOr<std::vector<rollout::NodeView>> Nodes() = 0;
  // The same with NodeView::plugins, which stay unset if only they cannot be read.
  virtual StatusOr<std::vector<rollout::NodeView>> NodesWithPlugins() { return Nodes(); }

  // From the first endpoint that has a cluster manager; later calls prefer that endpoint. Does not
  // retry.
  virtual StatusOr<rollout::HealthView> Health() { return AwaitHealth({}, Millis(1'000), {}); }
  // Only the elected manager, the voting configuration and, if wanted, the state of each shard
  // copy.
  virtual StatusOr<rollout::ClusterObservation> ObserveState(bool /*shards*/) {
    return ObserveForGate();
  }

  // The answer to a request that changes nothing. OpenSearch's refusal is an answer, except for 401
  // and 403.
  virtual StatusOr<WireAnswer> Read(const WireRequest& /*request*/) {
    return Unimplemented("this client cannot send other requests");
  }

  // Whether it has no index of its users, if that can be seen. Cheap in a large cluster too.
  virtual std::optional<bool> IsEmpty() { return std::nullopt; }

  // Only the nodes with their disks, and the settings.
  virtual StatusOr<rollout::ClusterObservation> ObserveDisks() {
    return rollout::ClusterObservation();
  }
  // The blocks that a full disk causes, in words; empty if there is none.
  virtual StatusOr<std::string> WriteBlocks() { return std::string(); }
  // For ClusterObservation::rejections. OpenSearch answers this even while it rejects other
  // requests.
  virtual StatusOr<std::map<std::string, std::string>> Rejections() {
    return std::map<std::string, std::string>();
  }

  // Waits in the cluster itself (wait_for_nodes, wait_for_status, wait_for_events=languid) until
  // `condition` holds or `timeout` is over; timed_out tells which. `avoid_nodes` are names of nodes
  // that are about to stop or are down: they are not asked where another one can be.
  virtual StatusOr<rollout::HealthView> AwaitHealth(
      const rollout::HealthCondition& condition, Millis timeout,
      const std::vector<std::string>& avoid_nodes) = 0;

  // Changes settings and reads them back; FAILED_PRECONDITION where they do not read back as put.
  virtual Status PutSettings(const SettingChanges& persistent, const SettingChanges& transient) = 0;
  // Sets those that the cluster accepts, and returns a sentence for each refusal.
  virtual StatusOr<std::vector<std::string>> RestoreTransientSettings(
      const std::map<std::string, std::string>& /*settings*/) {
    return Unimplemented("this cluster has no transient settings");
  }

  // Takes away the settings that a newer version has archived, and names them; none is no error.
  virtual StatusOr<std::vector<std::string>> ClearArchivedSettings() = 0;

  // POST /_flush. 409 and partial failures are OK (opensearch.md M1 step 8).
  virtual Status Flush() = 0;

  // Takes the vote away from the nodes of these names and waits until the committed configuration
  // is without them (opensearch.md 1.2). Names that are excluded already are no error.
  virtual Status AddVotingExclusions(const std::vector<std::string>& node_names) = 0;
  // Takes every exclusion back at once, whether or not its node is in the cluster.
  virtual Status ClearVotingExclusions() = 0;

  // Copies that hang while they recover, and shards that failed five times, begin anew.
  virtual Status RetryFailedShards() = 0;
  // Failed shards are tried again, and replicas stop waiting for a node that has left. Changes no
  // setting, and cancels no recovery.
  virtual Status RetryUnassignedShards() { return Unimplemented("this client cannot reroute"); }
  // Why the first unassigned shard that the cluster finds is not assigned, in a sentence or two of
  // its own (GET /_cluster/allocation/explain); empty where every shard is.
  virtual StatusOr<rollout::AllocationExplanation> ExplainAllocation() = 0;

  // What the security plugin would change of its configuration after an upgrade, a sentence; empty
  // where the cluster has no such plugin.
  virtual StatusOr<std::string> CheckSecurityUpgrade() { return std::string(); }

  // Adds IndexView::operations, new_operations and the plugins' objects to what was seen; where the
  // cluster does not say, they stay unknown.
  virtual void AddOperations(rollout::ClusterObservation* /*seen*/) {}

  // What only checks ask, of the cluster that was seen.
  virtual rollout::Inspection Inspect(const rollout::ClusterObservation& /*seen*/) { return {}; }

  // Changes nothing; see permissions.h.
  virtual std::vector<rollout::PermissionView> ProbePermissions(
      const rollout::ClusterObservation& /*seen*/) {
    return {};
  }

  // For an inventory. With `count` it refreshes the open indexes and counts their documents.
  virtual rollout::ClusterContents ReadContents(bool /*count*/) { return {}; }
  // These two are described in routing.h.
  virtual StatusOr<rollout::Routing> ReadRouting() {
    return Unimplemented("this client cannot read the routing");
  }
  virtual Status StartUnmarkedIndexes(const rollout::WriteMarks& /*marks*/) { return OkStatus(); }
  virtual Status CloseIndex(const std::string& index) {
    return Unimplemented("index " + index + " cannot be closed through this client");
  }

  // Has every node read the security index again. UNAVAILABLE until the plugin has initialized at
  // every endpoint that answers: the admin certificate works before that, and no user does.
  // FAILED_PRECONDITION if it has, but another endpoint does not answer.
  virtual Status ReloadSecurity() { return OkStatus(); }

  // See snapshots/restorable.h.
  virtual StatusOr<std::vector<std::string>> KeepSnapshotsRestorable(
      const std::map<std::string, uint64_t>& /*used*/) {
    return std::vector<std::string>();
  }

  // Inspection::admin alone.
  virtual std::optional<bool> IsAdmin() { return std::nullopt; }

  // The repository as registered, not verified. exists=false where there is none.
  virtual StatusOr<rollout::RepositoryView> GetRepository(const std::string& name) = 0;
  virtual Status RegisterRepository(const rollout::RepositorySpec& spec) = 0;
  // Whether a registration with these settings can be read and shows `snapshot` (empty: any).
  // Registers a read-only copy under another name, and removes it. FAILED_PRECONDITION if not.
  virtual Status ProbeRepository(const rollout::RepositorySpec& /*stored*/,
                                 const std::string& /*snapshot*/) {
    return Unimplemented("this client cannot probe a repository");
  }
  // Those that searchable snapshots among the indexes live in; exists=false where one is missing.
  virtual StatusOr<std::vector<rollout::RepositoryView>> RepositoriesInUse(
      const rollout::ClusterObservation& /*seen*/) {
    return std::vector<rollout::RepositoryView>();
  }
  // Every repository that is registered.
  virtual StatusOr<std::vector<rollout::RepositoryView>> ListRepositories() = 0;
  // Takes the registration away; what is stored in the repository stays. NOT_FOUND where there is
  // none.
  virtual Status DeleteRepository(const std::string& name) = 0;
  // Has the cluster delete what snapshots that were never finished have written there.
  virtual Status CleanUpRepository(const std::string& name) = 0;
  // Has every node write and read. A failing verification is a view with verify_error.
  virtual StatusOr<rollout::RepositoryView> VerifyRepository(const std::string& name) = 0;

  // Begins a snapshot of everything (indices *, global state, partial=false) and returns at once.
  // ALREADY_EXISTS where the name is taken.
  virtual Status BeginSnapshot(const std::string& repository, const std::string& name) = 0;
  // The same, with what another controller needs to go on (SnapshotView::origin) in its metadata,
  // as far as the cluster's limit of 1024 bytes allows.
  virtual Status BeginRolloutSnapshot(const std::string& repository, const std::string& name,
                                      const rollout::SnapshotOrigin& /*origin*/) {
    return BeginSnapshot(repository, name);
  }
  // Cheap while it runs (_status with progress), complete once it ended. state is empty where there
  // is no snapshot of exactly this name: wildcards stand for nothing.
  virtual StatusOr<rollout::SnapshotView> GetSnapshot(const std::string& repository,
                                                      const std::string& name) = 0;
  virtual StatusOr<std::vector<rollout::SnapshotView>> ListSnapshots(
      const std::string& repository) = 0;
  // Takes minutes where much is to be deleted. NOT_FOUND where there is none. It is sent once:
  // after UNAVAILABLE it may be done or under way.
  virtual Status DeleteSnapshot(const std::string& repository, const std::string& name) = 0;
  // Of all files that the snapshot refers to, those that others refer to as well too. Nothing where
  // the cluster does not say.
  virtual std::optional<uint64_t> SnapshotBytes(const std::string& /*repository*/,
                                                const std::string& /*name*/) {
    return std::nullopt;
  }

  // The newest successful snapshot of the repository, with the size of each of its indexes.
  virtual rollout::SnapshotBase NewestSnapshot(const std::string& repository) {
    return {.repository = repository, .error = "this client cannot read snapshot sizes"};
  }

  // Begins a restore and returns at once. A `sample` has no replicas, is hidden, and takes no
  // aliases with it, like everything that comes back under another name.
  virtual Status BeginRestore(const rollout::RestorePlan& plan, bool sample) = 0;
  // The same, with index settings that keep ISM from attaching the policy of a template (ism.h).
  virtual Status BeginUnmanagedRestore(const rollout::RestorePlan& plan) {
    return BeginRestore(plan, false);
  }
  // The assignments when the snapshot was taken, from a temporary copy of its ISM index.
  virtual StatusOr<IsmAssignments> ReadIsmAssignments(const rollout::SnapshotView& /*snapshot*/) {
    return IsmAssignments();
  }
  // Replaces the policies of these open indexes, and may be repeated. Returns a sentence for each
  // policy and each refusal; UNAVAILABLE if the cluster did not answer.
  virtual StatusOr<std::vector<std::string>> AttachIsmPolicies(const IsmAssignments& /*wanted*/) {
    return std::vector<std::string>();
  }
  // Those that would delete their index without any more time passing.
  virtual StatusOr<IsmAssignments> FindDueDeletions(const IsmAssignments& /*assignments*/) {
    return IsmAssignments();
  }
  // Removes such policies from all indexes but the `spared` ones. Returns them.
  virtual StatusOr<IsmAssignments> RemoveDueDeletions(const std::vector<std::string>& /*spared*/) {
    return IsmAssignments();
  }
  // Has the cluster authorize the restore and read the snapshot's metadata for it, and restores
  // nothing.
  virtual Status ValidateRestore(const rollout::RestorePlan& /*plan*/) {
    return Unimplemented("this client cannot validate a restore");
  }
  // The data streams that rolled over while the snapshot was taken. Restores nothing.
  virtual StatusOr<std::vector<std::string>> RolledOverStreams(
      const rollout::SnapshotView& /*snapshot*/) {
    return std::vector<std::string>();
  }
  // Gives the streams that were restored with placeholders a write index, and deletes the
  // placeholders. May be repeated. Returns a sentence for each refusal.
  virtual StatusOr<std::vector<std::string>> RemovePlaceholders() {
    return std::vector<std::string>();
  }
  // After a restore of the whole snapshot: gives each alias that rolled over while it was taken a
  // new write index. May be repeated. Returns a sentence for each refusal.
  virtual StatusOr<std::vector<std::string>> RestoreWriteAliases(const std::string& /*repository*/,
                                                                 const std::string& /*snapshot*/) {
    return std::vector<std::string>();
  }
  // Those of the snapshot's indexes that the security plugin lets only the admin certificate
  // restore (plugins.security.system_indices, and what plugins have registered). The cluster does
  // not tell its list, so the user's right to each is tried, which restores nothing. Empty where
  // nobody says.
  virtual std::vector<std::string> KeptForAdmin(const std::string& /*repository*/,
                                                const std::string& /*snapshot*/,
                                                const std::vector<std::string>& /*indices*/) {
    return {};
  }
  virtual StatusOr<RestoreProgress> LookAtRestore(const std::vector<std::string>& indices) = 0;
  // The ingest pipelines that `indices` use and the cluster lacks, each with those indexes.
  virtual StatusOr<std::map<std::string, std::vector<std::string>>> MissingPipelines(
      const std::vector<std::string>& /*indices*/) {
    return std::map<std::string, std::vector<std::string>>();
  }
  // Documents of the primaries, after a refresh.
  virtual StatusOr<uint64_t> CountDocuments(const std::string& index) = 0;
  // NOT_FOUND where there is none.
  virtual Status DeleteIndex(const std::string& index) = 0;

  // Snapshot management policies; OK without effect where the plugin is not there.
  virtual Status StopSnapshotPolicy(const std::string& name) = 0;
  virtual Status StartSnapshotPolicy(const std::string& name) = 0;
};

// Makes the client of a cluster; reads the files that the spec names (CA, password, certificate)
// at each connection, so that they can be changed while the controller runs. INVALID_ARGUMENT or
// NOT_FOUND name the file.
using ClusterApiFactory =
    std::function<StatusOr<std::shared_ptr<ClusterApi>>(const rollout::ClusterSpec&)>;

// `tunnels` is for `via: agents`, and outlives every call of the client.
StatusOr<std::shared_ptr<ClusterApi>> MakeRestClusterApi(const rollout::ClusterSpec& spec,
                                                         fleet::Tunnels* tunnels = nullptr);

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_OPENSEARCH_CLUSTER_API_H_
