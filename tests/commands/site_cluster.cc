#include "tests/commands/site_cluster.h"

#include <algorithm>
#include "controller/model/agent_endpoint.h"

namespace drover::commands {
namespace {

using Names = std::vector<std::string>;
using rollout::ClusterObservation;
using simulation::SimCluster;

void AddNodeDetails(const Site& site, std::vector<rollout::NodeView>* nodes) {
  for (rollout::NodeView& node : *nodes) {
    const int used = site.DiskUse(*std::ranges::find(site.hosts, node.name, &SimHost::node));
    node.repo_paths = {"/snap"};
    node.disk_used_percent = used;
    node.disk_free_bytes = kGigabyte * static_cast<uint64_t>(100 - used);
    node.heap_used_percent = 50;
    node.max_file_descriptors = 65536;
    node.plugins.emplace();
  }
}

rollout::RepositoryView RepositoryOf(const SimCluster& cluster, const std::string& name) {
  rollout::RepositoryView view;
  view.name = name;
  view.exists = cluster.repositories.contains(name);
  if (!view.exists) return view;
  view.type = cluster.repositories.at(name).type;
  view.settings = cluster.repositories.at(name).settings;
  return view;
}

Status RequireRepository(const SimCluster& cluster, const std::string& name, bool writes = false) {
  const rollout::RepositoryView view = RepositoryOf(cluster, name);
  if (!view.exists)
    return FailedPrecondition("repository_missing_exception: [" + name + "] missing");
  const bool is_read_only = view.settings.contains("readonly");
  return writes && is_read_only ? FailedPrecondition("[" + name + "] is readonly") : OkStatus();
}

// The methods that it does not override describe a cluster without plugins, data streams and
// aliases, or call those that it does.
class SiteCluster final : public opensearch::ClusterApi {
 public:
  explicit SiteCluster(Site& site) : site_(site), cluster_(site.cluster) {}

  void Bind(const rollout::ClusterIdentity& identity) override {
    if (!identity.by_node_ids) uuid_ = identity.uuid;
    may_be_closed_ = identity.may_be_closed;
  }

  std::vector<rollout::EndpointView> Identify() override {
    const auto lock = VirtualTime::Get().Lock();
    std::vector<rollout::EndpointView> all;
    const auto ask = [&](const SimHost& host, const std::string& url) {
      rollout::EndpointView& view = all.emplace_back();
      if (cluster_.HasNode(host.node()) && host.closed() == rollout::IsClosedEndpoint(url))
        view = {"", host.node(), site_.name, cluster_.uuid(), ""};
      if (view.node_name.empty()) view.error = "connection refused";
      view.url = url;
    };
    for (const SimHost& host : site_.hosts) ask(host, EndpointOf(host));
    const Names closed = may_be_closed_ ? ClosedEndpoints(site_.spec) : Names();
    for (size_t i = 0; i < closed.size(); ++i) ask(site_.hosts[i], closed[i]);
    return all;
  }

  StatusOr<ClusterObservation> Observe() override {
    return Call([this]() -> StatusOr<ClusterObservation> {
      ClusterObservation seen = cluster_.Observe();
      seen.cluster_name = site_.name;
      seen.endpoints = Identify();
      AddNodeDetails(site_, &seen.nodes);
      seen.high_disk_watermark = std::to_string(kHighWatermark) + "%";
      seen.flood_disk_watermark = std::to_string(kFloodStage) + "%";
      seen.max_shards_per_node = 1000;
      if (site_.RefusesWrites()) {
        for (rollout::IndexView& index : seen.indices)
          index.settings["index.blocks.read_only_allow_delete"] = "true";
      }
      if (Now() >= site_.recovers_at) return seen;
      seen.indices.clear();
      seen.shards.clear();
      seen.health.active_shards = seen.health.active_primary_shards = 0;
      return seen;
    });
  }

  StatusOr<ClusterObservation> ObserveForGate() override {
    DROVER_ASSIGN_OR_RETURN(ClusterObservation seen, Observe());
    seen.snapshot_policies = Unavailable("the snapshot policies were not requested");
    for (rollout::IndexView& index : seen.indices) index.docs.reset();
    return seen;
  }

  StatusOr<std::vector<rollout::NodeView>> Nodes() override {
    return Call([this]() -> StatusOr<std::vector<rollout::NodeView>> {
      std::vector<rollout::NodeView> nodes = cluster_.Nodes();
      AddNodeDetails(site_, &nodes);
      return nodes;
    });
  }

  StatusOr<rollout::HealthView> Health() override {
    return Call([this]() -> StatusOr<rollout::HealthView> { return cluster_.Health(); });
  }

  StatusOr<rollout::HealthView> AwaitHealth(const rollout::HealthCondition& wanted, Millis timeout,
                                            const Names& /*avoid*/) override {
    const auto health = std::make_shared<rollout::HealthView>();
    const bool has_ended = VirtualTime::Get().Wait([&](const std::function<void()>& wake) {
      cluster_.Await(wanted, timeout, [health, wake](const rollout::HealthView& seen) {
        *health = seen;
        wake();
      });
    });
    if (!has_ended) return Unavailable("the controller is stopping");
    return Call([&]() -> StatusOr<rollout::HealthView> { return *health; });
  }

  std::optional<bool> IsEmpty() override {
    const auto health = Health();
    if (!health.ok() || health->status == "red") return std::nullopt;
    return health->active_primary_shards == 0;
  }

  StatusOr<std::string> WriteBlocks() override {
    return Call([this]() -> StatusOr<std::string> {
      return site_.RefusesWrites() ? "the flood-stage block on all indexes" : "";
    });
  }

  void AddOperations(ClusterObservation* seen) override {
    const auto lock = VirtualTime::Get().Lock();
    cluster_.AddOperations(seen);
  }

  rollout::Inspection Inspect(const ClusterObservation& seen) override {
    rollout::Inspection inspection;
    inspection.search_contexts.emplace();
    for (const rollout::NodeView& node : seen.nodes) {
      inspection.starts[node.id] = {};
      (*inspection.search_contexts)[node.name] = {};
      inspection.stored_bytes[node.id] = seen.indices.size() * kIndexSize * kGigabyte;
    }
    return inspection;
  }

  StatusOr<rollout::Routing> ReadRouting() override {
    const auto lock = VirtualTime::Get().Lock();
    return cluster_.Routing();
  }
  rollout::ClusterContents ReadContents(bool count) override {
    const auto lock = VirtualTime::Get().Lock();
    rollout::ClusterContents contents{.metadata = {}, .repositories_error = ""};
    contents.repositories = ListRepositories().value_or(contents.repositories);
    if (site_.has_marks) contents.marks = cluster_.Marks();
    for (const auto& [index, all] : cluster_.Documents()) {
      if (count) contents.documents[index] = all.size();
    }
    return contents;
  }

  StatusOr<rollout::AllocationExplanation> ExplainAllocation() override {
    DROVER_ASSIGN_OR_RETURN(const ClusterObservation seen, Observe());
    const auto shard = std::ranges::find(seen.shards, rollout::ShardState::kUnassigned,
                                         &rollout::ShardView::state);
    if (shard == seen.shards.end()) return rollout::AllocationExplanation();
    return rollout::AllocationExplanation{"no node can take a copy of " + shard->index,
                                          shard->index, shard->primary};
  }

  Status PutSettings(const opensearch::SettingChanges& persistent,
                     const opensearch::SettingChanges& transient) override {
    return Change([&] {
      cluster_.Put(persistent);
      cluster_.Put(transient);
    });
  }
  StatusOr<Names> ClearArchivedSettings() override {
    return Call([this]() -> StatusOr<Names> {
      const std::set<std::string> names = std::exchange(cluster_.archived, {});
      return Names(names.begin(), names.end());
    });
  }
  Status Flush() override {
    return Change([] {});
  }
  Status AddVotingExclusions(const Names& nodes) override {
    return Change([&] { cluster_.Exclude(nodes); });
  }
  Status ClearVotingExclusions() override {
    return Change([this] { cluster_.ClearExclusions(); });
  }
  Status RetryFailedShards() override {
    return Change([this] { cluster_.RetryFailed(); });
  }
  Status RetryUnassignedShards() override {
    return Change([this] { cluster_.RetryUnassigned(); });
  }
  Status StopSnapshotPolicy(const std::string& name) override {
    return Change(
        [&] { cluster_.stopped_policies.insert(cluster_.running_policies.extract(name)); });
  }
  Status StartSnapshotPolicy(const std::string& name) override {
    return Change(
        [&] { cluster_.running_policies.insert(cluster_.stopped_policies.extract(name)); });
  }
  Status DeleteIndex(const std::string& index) override {
    return Change([&] { cluster_.DeleteIndex(index); });
  }

  StatusOr<rollout::RepositoryView> GetRepository(const std::string& name) override {
    return Call(
        [&]() -> StatusOr<rollout::RepositoryView> { return RepositoryOf(cluster_, name); });
  }
  StatusOr<rollout::RepositoryView> VerifyRepository(const std::string& name) override {
    return Call([&]() -> StatusOr<rollout::RepositoryView> {
      DROVER_RETURN_IF_ERROR(RequireRepository(cluster_, name));
      rollout::RepositoryView view = RepositoryOf(cluster_, name);
      view.verified = true;
      for (const rollout::NodeView& node : cluster_.Nodes())
        view.verified_node_ids.push_back(node.id);
      return view;
    });
  }
  StatusOr<std::vector<rollout::RepositoryView>> ListRepositories() override {
    return Call([this]() -> StatusOr<std::vector<rollout::RepositoryView>> {
      std::vector<rollout::RepositoryView> all;
      all.reserve(cluster_.repositories.size());
      for (const auto& [name, spec] : cluster_.repositories)
        all.push_back(RepositoryOf(cluster_, name));
      return all;
    });
  }
  Status RegisterRepository(const rollout::RepositorySpec& spec) override {
    return Change([&] { cluster_.repositories[spec.repository] = spec; });
  }
  Status ProbeRepository(const rollout::RepositorySpec& /*stored*/,
                         const std::string& snapshot) override {
    return Call([&] {
      const bool is_there = snapshot.empty() || !cluster_.Snapshot(snapshot).state.empty();
      return is_there ? OkStatus() : FailedPrecondition("it does not contain snapshot " + snapshot);
    });
  }
  Status DeleteRepository(const std::string& name) override {
    return Call(
        [&] { return cluster_.repositories.erase(name) > 0 ? OkStatus() : NotFound(name); });
  }
  Status CleanUpRepository(const std::string& name) override {
    return Call([&] { return RequireRepository(cluster_, name, /*writes=*/true); });
  }

  Status BeginSnapshot(const std::string& /*repository*/, const std::string& /*name*/) override {
    return NotModeled();
  }
  Status BeginRolloutSnapshot(const std::string& repository, const std::string& name,
                              const rollout::SnapshotOrigin& origin) override {
    return Call([&] {
      DROVER_RETURN_IF_ERROR(RequireRepository(cluster_, repository, /*writes=*/true));
      if (!cluster_.Snapshot(name).state.empty()) return AlreadyExists(name);
      cluster_.BeginSnapshot(repository, name, /*own=*/false, origin);
      return OkStatus();
    });
  }
  StatusOr<std::vector<rollout::SnapshotView>> ListSnapshots(
      const std::string& repository) override {
    return Call([&]() -> StatusOr<std::vector<rollout::SnapshotView>> {
      DROVER_RETURN_IF_ERROR(RequireRepository(cluster_, repository));
      if (!site_.is_repository_readable)
        return Unavailable("answered 500: access_denied_exception");
      std::vector<rollout::SnapshotView> all = cluster_.Snapshots();
      std::erase_if(all, [&](const auto& one) { return one.repository != repository; });
      return all;
    });
  }
  StatusOr<rollout::SnapshotView> GetSnapshot(const std::string& repository,
                                              const std::string& name) override {
    DROVER_ASSIGN_OR_RETURN(const auto all, ListSnapshots(repository));
    const auto found = std::ranges::find(all, name, &rollout::SnapshotView::name);
    return found == all.end() ? rollout::SnapshotView() : *found;
  }
  Status DeleteSnapshot(const std::string& repository, const std::string& name) override {
    return Call([&] {
      DROVER_RETURN_IF_ERROR(RequireRepository(cluster_, repository, /*writes=*/true));
      if (cluster_.Snapshot(name).repository != repository) return NotFound(name);
      cluster_.DeleteSnapshot(repository, name, /*with_repository=*/false);
      return OkStatus();
    });
  }

  Status ValidateRestore(const rollout::RestorePlan& plan) override {
    DROVER_ASSIGN_OR_RETURN(const auto snapshot, GetSnapshot(plan.repository, plan.snapshot));
    return snapshot.state == "SUCCESS" ? OkStatus() : FailedPrecondition("snapshot does not exist");
  }
  Status BeginRestore(const rollout::RestorePlan& plan, bool sample) override {
    if (sample || !plan.prefix.empty()) return NotModeled();
    return Call([&] {
      DROVER_RETURN_IF_ERROR(ValidateRestore(plan));
      site_.Ship();
      Names names;
      for (const rollout::RestoredIndex& index : plan.indices) {
        if (cluster_.Indexes().contains(index.name))
          return FailedPrecondition("an open index with same name already exists: " + index.name);
        names.push_back(index.name);
      }
      cluster_.RestoreIndices(plan.snapshot, names, plan.global_state, /*rest=*/false);
      return OkStatus();
    });
  }
  StatusOr<opensearch::RestoreProgress> LookAtRestore(const Names& /*indexes*/) override {
    return NotModeled();
  }
  StatusOr<uint64_t> CountDocuments(const std::string& /*index*/) override { return NotModeled(); }

 private:
  static Status NotModeled() { return Unimplemented("the simulated cluster lacks this request"); }

  // Fails as a request does that no node of the bound cluster can answer.
  template <typename Request>
  std::invoke_result_t<Request> Call(const Request& request) {
    const auto lock = VirtualTime::Get().Lock();
    if (cluster_.Health().nodes == 0 || (!may_be_closed_ && !cluster_.IsOpen()))
      return Unavailable("connection refused");
    if (!cluster_.HasManager()) return Unavailable("cluster_manager_not_discovered_exception");
    if (!uuid_.empty() && uuid_ != cluster_.uuid()) return Unavailable("another cluster answers");
    return request();
  }
  Status Change(const std::function<void()>& change) {
    return Call([&change] {
      change();
      return OkStatus();
    });
  }

  Site& site_;
  SimCluster& cluster_;
  std::string uuid_;  // empty: any
  bool may_be_closed_ = false;
};

}  // namespace

std::shared_ptr<opensearch::ClusterApi> MakeClusterApi(Site& site) {
  return std::make_shared<SiteCluster>(site);
}

}  // namespace drover::commands
