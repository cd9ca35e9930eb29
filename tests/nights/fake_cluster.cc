#include "tests/nights/fake_cluster.h"

#include <algorithm>

namespace drover::nights {
namespace {

using Names = std::vector<std::string>;

rollout::NodeView NodeViewOf(const Site& site, const Node& node) {
  rollout::NodeView view;
  view.id = node.id;
  view.name = node.name;
  view.version = VersionOf(node.patch);
  view.roles = {"cluster_manager", "data"};
  view.data_paths = {kDataPath};
  view.repo_paths = {"/snap"};
  view.disk_used_percent = site.DiskUse(node);
  view.disk_free_bytes = kGigabyte * static_cast<uint64_t>(100 - site.DiskUse(node));
  view.heap_used_percent = 50;
  view.breaker_trips = 0;
  view.max_file_descriptors = 65536;
  view.plugins.emplace();
  return view;
}

// Every node has a copy of each index.
void AddIndexes(const Site& site, rollout::ClusterObservation* seen) {
  const bool is_flooded = site.RefusesWrites();
  for (const auto& [name, writes] : site.indexes) {
    rollout::IndexView& index = seen->indices.emplace_back();
    index.name = index.uuid = name;
    index.shards = 1;
    index.replicas = static_cast<int>(site.nodes.size()) - 1;
    index.created_version = VersionOf(kFirstPatch);
    index.docs = index.operations = writes;
    index.new_operations =
        writes - (site.indexes_at_start.contains(name) ? site.indexes_at_start.at(name) : 0);
    if (is_flooded) index.settings["index.blocks.read_only_allow_delete"] = "true";
    for (const Node& node : site.nodes) {
      rollout::ShardView& copy = seen->shards.emplace_back();
      copy.index = name;
      copy.primary = node.id == seen->manager_node_id;
      ++(node.running ? seen->health.active_shards : seen->health.unassigned);
      if (!node.running) continue;
      copy.state = rollout::ShardState::kStarted;
      copy.node_id = node.id;
    }
  }
}

class FakeCluster final : public opensearch::ClusterApi {
 public:
  FakeCluster(Fleet& fleet, Site& site) : mutex_(fleet.mutex), site_(site) {}

  std::vector<rollout::EndpointView> Identify() override {
    const std::lock_guard lock(mutex_);
    std::vector<rollout::EndpointView> all;
    all.reserve(site_.nodes.size());
    for (const Node& node : site_.nodes)
      all.push_back({EndpointOf(node), node.name, site_.name, site_.name,
                     node.running ? "" : "connection refused"});
    return all;
  }

  StatusOr<rollout::ClusterObservation> Observe() override {
    const std::lock_guard lock(mutex_);
    if (!site_.Answers()) return Unavailable("connection refused");
    rollout::ClusterObservation seen;
    seen.at = Now();
    seen.cluster_name = seen.cluster_uuid = site_.name;
    seen.endpoints = Identify();
    for (const Node& node : site_.nodes) {
      seen.last_committed_config.push_back(node.id);
      if (node.running) seen.nodes.push_back(NodeViewOf(site_, node));
    }
    seen.last_accepted_config = seen.last_committed_config;
    seen.manager_node_id = seen.nodes.front().id;
    seen.persistent_settings = site_.cluster_settings;
    seen.low_disk_watermark = "85%";
    seen.high_disk_watermark = std::to_string(kHighWatermark) + "%";
    seen.flood_disk_watermark = std::to_string(kFloodStage) + "%";
    seen.max_shards_per_node = 1000;
    if (Now() >= site_.recovers_at) AddIndexes(site_, &seen);
    seen.health.nodes = seen.health.data_nodes = static_cast<int>(seen.nodes.size());
    seen.health.status = seen.health.unassigned == 0 ? "green" : "yellow";
    return seen;
  }

  StatusOr<std::vector<rollout::NodeView>> Nodes() override {
    DROVER_ASSIGN_OR_RETURN(const auto seen, Observe());
    return seen.nodes;
  }

  StatusOr<rollout::HealthView> AwaitHealth(const rollout::HealthCondition& wanted, Millis timeout,
                                            const Names& /*avoid*/) override {
    DROVER_ASSIGN_OR_RETURN(auto seen, Observe());
    rollout::HealthView& health = seen.health;
    health.timed_out = wanted.nodes.value_or(health.nodes) != health.nodes ||
                       (wanted.status == "green" && health.status != "green");
    if (health.timed_out) VirtualTime::Get().Advance(timeout);
    return health;
  }

  StatusOr<std::string> WriteBlocks() override {
    const std::lock_guard lock(mutex_);
    return std::string(site_.RefusesWrites() ? "the flood-stage block on all indexes" : "");
  }

  rollout::Inspection Inspect(const rollout::ClusterObservation& seen) override {
    rollout::Inspection inspection;
    for (const rollout::NodeView& node : seen.nodes) {
      inspection.starts[node.id] = {};
      inspection.stored_bytes[node.id] = seen.indices.size() * kIndexSize * kGigabyte;
    }
    return inspection;
  }

  rollout::ClusterContents ReadContents(bool /*count*/) override {
    const std::lock_guard lock(mutex_);
    return {.metadata = {}, .repositories_error = "", .documents = site_.indexes};
  }

  Status PutSettings(const opensearch::SettingChanges& persistent,
                     const opensearch::SettingChanges& /*transient*/) override {
    const std::lock_guard lock(mutex_);
    if (!site_.Answers()) return Unavailable("connection refused");
    for (const auto& [name, value] : persistent) {
      site_.cluster_settings.erase(name);
      if (value) site_.cluster_settings[name] = *value;
    }
    return OkStatus();
  }

  StatusOr<rollout::RepositoryView> GetRepository(const std::string& name) override {
    DROVER_ASSIGN_OR_RETURN(const auto seen, Observe());
    return rollout::RepositoryView{
        name, "fs", true, {{"location", "/snap"}}, true, seen.last_committed_config, ""};
  }
  StatusOr<rollout::RepositoryView> VerifyRepository(const std::string& name) override {
    return GetRepository(name);
  }
  StatusOr<std::vector<rollout::RepositoryView>> ListRepositories() override {
    return std::vector<rollout::RepositoryView>();
  }

  Status BeginRolloutSnapshot(const std::string& repository, const std::string& name,
                              const rollout::SnapshotOrigin& origin) override {
    const std::lock_guard lock(mutex_);
    rollout::SnapshotView& snapshot = site_.snapshots[name];
    snapshot.repository = repository;
    snapshot.name = name;
    snapshot.origin = origin;
    snapshot.state = "SUCCESS";
    snapshot.version = origin.from_version;
    snapshot.started_at = snapshot.ended_at = Now();
    for (const auto& [index, writes] : site_.indexes) snapshot.indices.push_back(index);
    snapshot.shards_done = snapshot.shards_total = static_cast<int>(site_.indexes.size());
    return OkStatus();
  }

  StatusOr<rollout::SnapshotView> GetSnapshot(const std::string& /*repository*/,
                                              const std::string& name) override {
    const std::lock_guard lock(mutex_);
    return site_.snapshots.contains(name) ? site_.snapshots.at(name) : rollout::SnapshotView();
  }

  StatusOr<std::vector<rollout::SnapshotView>> ListSnapshots(
      const std::string& /*repository*/) override {
    const std::lock_guard lock(mutex_);
    std::vector<rollout::SnapshotView> all;
    all.reserve(site_.snapshots.size());
    for (const auto& [name, snapshot] : site_.snapshots) all.push_back(snapshot);
    return all;
  }

  Status ValidateRestore(const rollout::RestorePlan& plan) override {
    const std::lock_guard lock(mutex_);
    return site_.snapshots.contains(plan.snapshot) ? OkStatus() : NotFound("no such snapshot");
  }

  Status DeleteSnapshot(const std::string& /*repository*/, const std::string& name) override {
    const std::lock_guard lock(mutex_);
    return site_.snapshots.erase(name) > 0 ? OkStatus() : NotFound(name);
  }

  StatusOr<Names> ClearArchivedSettings() override { return Names(); }
  StatusOr<rollout::AllocationExplanation> ExplainAllocation() override {
    return rollout::AllocationExplanation();
  }
  Status Flush() override { return OkStatus(); }
  Status RetryFailedShards() override { return OkStatus(); }
  Status RegisterRepository(const rollout::RepositorySpec& /*spec*/) override { return OkStatus(); }
  Status CleanUpRepository(const std::string& /*name*/) override { return OkStatus(); }
  Status AddVotingExclusions(const Names& /*nodes*/) override { return OkStatus(); }
  Status ClearVotingExclusions() override { return OkStatus(); }

  Status DeleteRepository(const std::string& /*name*/) override { return Unexpected(); }
  Status BeginRestore(const rollout::RestorePlan& /*plan*/, bool /*sample*/) override {
    return Unexpected();
  }
  StatusOr<opensearch::RestoreProgress> LookAtRestore(const Names& /*indexes*/) override {
    return Unexpected();
  }
  StatusOr<uint64_t> CountDocuments(const std::string& /*index*/) override { return Unexpected(); }
  Status DeleteIndex(const std::string& /*index*/) override { return Unexpected(); }
  Status StopSnapshotPolicy(const std::string& /*name*/) override { return Unexpected(); }
  Status StartSnapshotPolicy(const std::string& /*name*/) override { return Unexpected(); }
  Status BeginSnapshot(const std::string& /*repository*/, const std::string& /*name*/) override {
    return Unexpected();
  }

 private:
  static Status Unexpected() { return Unimplemented("a patch does not need this request"); }

  std::recursive_mutex& mutex_;
  Site& site_;
};

}  // namespace

std::string EndpointOf(const Node& node) { return "http://" + node.name + ".localhost:9200"; }

std::shared_ptr<opensearch::ClusterApi> MakeFakeCluster(Fleet& fleet, Site& site) {
  return std::make_shared<FakeCluster>(fleet, site);
}

}  // namespace drover::nights
