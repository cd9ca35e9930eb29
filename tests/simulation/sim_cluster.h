// An OpenSearch cluster as far as a rollout can tell: membership, quorum, shard copies that are
// promoted, allocated and recovered, settings, snapshots (opensearch.md sections 1, 2 and 5).
#ifndef DROVER_TESTS_SIMULATION_SIM_CLUSTER_H_
#define DROVER_TESTS_SIMULATION_SIM_CLUSTER_H_

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "controller/model/cluster_spec.h"
#include "controller/model/observation.h"
#include "controller/rollout/action.h"
#include "controller/rollout/planning/inventory.h"
#include "controller/rollout/writes/retained_writes.h"
#include "tests/simulation/random.h"
#include "tests/simulation/schedule.h"

namespace drover::simulation {

inline constexpr char kOldVersion[] = "2.19.1";
inline constexpr char kNewVersion[] = "2.19.4";
inline constexpr char kNewMajorVersion[] = "3.8.0";
inline constexpr char kOtherVersion[] = "2.19.2";  // what a moved tag holds

// The ID of a document. Later ones are greater.
using Document = uint32_t;

class SimCluster {
  struct State;

 public:
  struct Node {
    std::string id, name, version;
    bool eligible = true;
    bool joined = false;
    std::string votes_as = id;  // in the voting configuration, which knows it by an earlier id
    bool replaced = false;      // its volume, since it was last in the cluster
    bool closed = false;        // to clients
    Time joined_at{};
    uint64_t breaker_trips = 0;
  };

  struct Size {
    int nodes = 3, managers = 3;
    // An index wants a third copy, and its settings leave it two nodes.
    bool homeless_replica = false;
    // One has its data on two nodes without a vote, and a search replica elsewhere; of five nodes.
    bool search_replica = false;
  };
  // The first nodes may be elected; every node holds data. All of them have joined at `version`.
  SimCluster(Schedule& schedule, Random& random, Size size, const std::string& version,
             bool unreplicated_index, std::map<std::string, std::string> set_before = {});

  // The process of a node is up. If it is the first, the volumes decide which cluster forms.
  void Discover();
  // Node `i` finds the others, or is gone.
  void Join(int i, const std::string& version, bool closed = false);
  void Leave(int i);
  // As JoinTaskExecutor does: an index is newer, all other nodes have a newer major version, or
  // its data is that of another cluster.
  bool Refuses(int i, const std::string& version) const;
  // A client creates an index whenever a node leaves. It gets the oldest version of the others.
  bool rejects_copy = false;  // after its first document
  bool creates_indexes = false;

  // What clients do (sim_clients.cc). Such an index has one shard.
  void CreateIndex(const std::string& name, int replicas);
  void SetReplicas(const std::string& name, int replicas);
  void DeleteIndex(const std::string& name);
  // Whether they can reach a node.
  bool IsOpen() const;
  // No value if the write is refused. It creates the index, as action.auto_create_index does.
  std::optional<Document> Write(const std::string& index = "logs");
  // A reindex or a snapshot of theirs, which a stop would interrupt.
  struct Work {
    Time since;
    bool is_snapshot = false;
  };
  std::optional<Work> work;

  // What a node keeps on disk.
  struct Volume {
    std::string node_id;
    std::shared_ptr<const State> state = nullptr;  // as the node left it; null: it is empty
    [[nodiscard]] std::set<std::string> Indexes() const;
  };
  // The volume of a node that runs, and what is left of that with only these shards.
  Volume LinkVolume(int i);
  static Volume WithShards(Volume volume, const std::vector<std::string>& shards);
  rollout::Routing Routing() const;
  // These three are for a node that is down.
  const Volume& VolumeOf(int i) const { return volumes_[static_cast<size_t>(i)]; }
  void ReplaceVolume(int i, Volume volume);
  void EmptyVolume(int i) { ReplaceVolume(i, {IdOf(i) + "-" + std::to_string(next_id_++)}); }
  const std::string& IdOf(int i) const { return nodes_[static_cast<size_t>(i)].id; }
  const std::string& uuid() const { return uuid_; }

  // The copy of a rollback (sim_copy.cc). `uuid` is that of the backup. `mirrors`: it also deletes
  // what the volumes lack. No value while an index takes no writes.
  std::optional<rollout::CopyResult> CopyWrites(const std::map<int, Volume>& retained,
                                                const std::string& uuid, bool mirrors);
  rollout::WriteMarks Marks() const;

  // Writes that were ever acknowledged.
  uint64_t operations() const { return operations_; }
  void AddOperations(rollout::ClusterObservation* seen) const;
  std::set<std::string> Indexes() const;
  // By index: those of the shards of which a node has a whole copy.
  std::map<std::string, std::vector<Document>> Documents() const;
  // The indexes that are not there come back from the snapshot; with the rest, all of them.
  void RestoreIndices(const std::string& snapshot, const std::vector<std::string>& indices,
                      bool with_settings, bool rest);
  // Shards of the first cluster that are not there, or of which no copy is whole.
  int Lost() const;

  size_t NodeCount() const { return nodes_.size(); }
  bool HasManager() const;
  // How many nodes may be elected, there or not.
  int Eligible() const {
    return static_cast<int>(
        std::count_if(nodes_.begin(), nodes_.end(), [](const Node& n) { return n.eligible; }));
  }
  bool MayBeManager(const std::string& node) const {
    return std::any_of(nodes_.begin(), nodes_.end(),
                       [&node](const Node& n) { return n.name == node && n.eligible; });
  }
  bool HasNode(const std::string& name) const {
    return std::any_of(nodes_.begin(), nodes_.end(),
                       [&name](const Node& n) { return n.name == name && n.joined; });
  }
  // Whether every node is there and every copy that has a home is started.
  bool Whole() const;
  // Shards without any started copy, except that of `unreplicated_index`.
  int DeadShards() const;

  rollout::ClusterObservation Observe() const;
  rollout::HealthView Health() const;
  std::vector<rollout::NodeView> Nodes() const;
  // Calls `done` when `condition` holds, with timed_out after `timeout`.
  void Await(const rollout::HealthCondition& condition, Millis timeout,
             std::function<void(rollout::HealthView)> done);
  void Put(const rollout::Settings& settings);
  void RetryFailed();
  void RetryUnassigned();
  // index.unassigned.node_left.delayed_timeout, for nodes that leave from now on.
  Millis allocation_delay{60'000};
  void Exclude(const std::vector<std::string>& names);
  void ClearExclusions();

  // `own`: the repository is registered for this snapshot alone where it is not yet.
  void BeginSnapshot(const std::string& repository, const std::string& name, bool own,
                     std::optional<rollout::SnapshotOrigin> origin = std::nullopt);
  // Of all repositories, also those that are not registered.
  std::vector<rollout::SnapshotView> Snapshots() const;
  // Empty state where there is none.
  rollout::SnapshotView Snapshot(const std::string& name) const;
  // `with_repository`: its registration goes as well.
  void DeleteSnapshot(const std::string& repository, const std::string& name, bool with_repository);
  // Whether a snapshot of the whole cluster has ended as SUCCESS in a repository that is
  // registered.
  bool HasBackup() const;
  // When the last of them ended.
  Time NewestBackup() const;
  // Snapshots that are neither running nor of any use, and repositories of one snapshot without it.
  bool HasRuins() const;

  // Faults; each stays until it is taken back.
  void SetBroken(bool broken);
  // No node can open the primaries of this index, and the cluster has stopped trying.
  void FailPrimaries(const std::string& index);
  void TripBreaker(int i) { ++nodes_[static_cast<size_t>(i)].breaker_trips; }
  void SetStuck(bool stuck) { stuck_ = stuck; }
  void SetNoManager(bool lost);
  // Another node is elected although nobody left.
  void MoveElection();
  // The name of the one that was elected last.
  const std::string& Elected() const { return nodes_[static_cast<size_t>(manager_)].name; }
  void SetSnapshotStalled(bool stalled) { snapshot_stalled_ = stalled; }
  // How the next snapshot ends; empty: as it should.
  std::string next_snapshot_state;

  std::map<std::string, std::string> settings;  // flat
  std::set<std::string> exclusions;             // from voting, by node name
  // While there are some, no change of settings is taken.
  std::set<std::string> archived;
  std::map<std::string, rollout::RepositorySpec> repositories = {
      {"backups", {"backups", "fs", {{"location", "/snap"}}}}};
  std::set<std::string> running_policies = {"daily"};
  std::set<std::string> stopped_policies;

 private:
  struct Copy {
    int node = -1;
    bool primary = false;
    rollout::ShardState state = rollout::ShardState::kUnassigned;
    int last_node = -1;
    Time delayed_until{};
    uint64_t recovery = 0;
    bool search = false;  // a search replica: the shard cannot come back from it
  };
  struct Shard {
    std::string index;
    int number = 0;
    int replicas = 1;
    std::vector<Copy> copies;
    std::set<int> in_sync;
    std::set<int> only;    // the nodes that its index may be on; empty: all
    bool phantom = false;  // of an index that is red by a fault
    bool from_snapshot = false;
    bool of_client = false;
    bool is_new = false;      // no copy has started yet
    bool failed = false;      // see FailPrimaries
    bool is_omitted = false;  // from the restore of this volume
    std::string history = "first";
    std::string uuid, created_version = "2.17.1";  // of its index
    Time created_at{};
    std::vector<Document> documents;
    uint64_t new_writes = 0;  // since its primary started
    std::string Name() const { return index + "/" + std::to_string(number); }
  };
  // What the nodes persist.
  struct State {
    uint64_t version = 0;
    std::string uuid, newest_index;
    std::vector<Shard> shards;
    std::map<std::string, std::string> settings;
    std::map<std::string, rollout::RepositorySpec> repositories;
    std::set<std::string> exclusions;
    std::vector<std::string> voter_ids;  // Node::votes_as
    bool is_linked = false;
  };
  struct Waiter {
    rollout::HealthCondition condition;
    std::function<void(rollout::HealthView)> done;
    uint64_t id = 0;
  };
  struct SnapshotState {
    rollout::SnapshotView view;
    bool disturbed = false;
    std::shared_ptr<const State> contents;
  };

  void AddShard(const std::string& index, int number, const std::vector<int>& nodes);
  // Empty if those have no quorum.
  std::string OldestVersionWithout(int i) const;
  void MoveVote();
  void Reroute();
  void StartPrimary(Shard& shard);
  void RecoverFromSnapshot(Shard& shard);
  // Null if the index takes no write now.
  Shard* ShardFor(const std::string& index, Document id);
  void PlaceNewPrimary(Shard& shard);
  bool IsExcluded(int node) const;
  void CancelRecoveries(Shard& shard);
  std::shared_ptr<const State> SaveState();
  void LoadState(const State& state);
  // Whether the volume of node `i` has all documents of the shard.
  bool HasOnDisk(int i, const Shard& shard) const;
  static bool HasStartedPrimary(const Shard& shard);
  bool HasWholeCopy(const Shard& shard) const;
  void CompareVolume(int i);
  std::string NewestIndexVersion() const;
  void PlaceReplicas(Shard& shard);
  // Whether a node would take another copy while the primary's runs that version.
  bool TakenBy(const Shard& shard, const std::string& primary_version) const;
  // What the cluster says of a replica that is unassigned.
  void Explain(const Shard& shard, rollout::ShardView* view) const;
  void Recover(Copy& copy, int node);
  void FinishRecovery(uint64_t recovery);
  void FinishRecovery(Shard& shard, Copy& copy);
  void Changed();
  bool Holds(const rollout::HealthCondition& condition) const;
  void AdvanceSnapshot(const std::string& name);
  bool MayHold(const Shard& shard, int node, const std::string& primary_version) const;
  std::string Allocation() const;

  Schedule& schedule_;
  Random& random_;
  std::vector<Node> nodes_;
  std::vector<Shard> shards_;
  std::vector<int> voters_;
  int manager_ = 0;
  Time elected_at_{};
  bool no_manager_ = false, is_broken_ = false;
  bool stuck_ = false;
  bool snapshot_stalled_ = false;
  uint64_t next_id_ = 1;
  uint64_t operations_ = 0;
  Document last_document_ = 0;
  std::vector<Waiter> waiters_;
  std::map<std::string, SnapshotState> snapshots_;
  std::string newest_index_ = "2.17.1";  // see `creates_indexes`
  std::string uuid_ = "uuid-1";
  std::vector<Shard> first_shards_;  // as they were at the start
  std::vector<Volume> volumes_;
};

}  // namespace drover::simulation

#endif  // DROVER_TESTS_SIMULATION_SIM_CLUSTER_H_
