// What the engine asks the driver to do. Every action carries an id; performing it again with the
// same id has no further effect, and its result comes back as an event with that id.
#ifndef DROVER_CONTROLLER_ROLLOUT_ACTION_H_
#define DROVER_CONTROLLER_ROLLOUT_ACTION_H_

#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "common/base/ids.h"
#include "common/base/time.h"
#include "controller/model/cluster_spec.h"
#include "controller/model/observation.h"
#include "controller/model/operation.h"
#include "controller/rollout/planning/snapshots/restore.h"

namespace drover::rollout {

// rollout/member/step/attempt; an operation's id is the id of the action that starts it.
using ActionId = OperationId;

// Setting → value; no value: the default.
using Settings = std::map<std::string, std::optional<std::string>>;
using SettingTexts = std::map<std::string, std::string>;

struct ObserveWorld {  // → Observed
  // Resolve the members' projects afresh as well; else only the cluster is looked at.
  bool with_hosts = true;
  // Register the repository where it is missing and the cluster file says how, and have every node
  // verify it. What was registered for a verification that failed is taken away again.
  bool with_repository = true;
  // Ask the cluster as well for what it says in words: ClusterObservation::explanation and
  // security_upgrade.
  bool with_explanation = false;
  // Look into the new image on each host.
  bool with_images = false;
  // Ask the cluster as well for IndexView::operations.
  bool with_operations = false;
  // Of a rollback of tier 3: look at the snapshot that it goes back to (World::way_back).
  bool with_way_back = false;
  // Read World::contents, and what the hosts last reported.
  bool with_inventory = false;
  // Read ClusterContents::routing. An inventory with it counts no documents.
  bool with_routing = false;

  // What a stop gate reads: the cluster state, and the last reports of the nodes' containers.
  static ObserveWorld ForGate() { return {.with_hosts = false, .with_repository = false}; }
  static ObserveWorld ForUnassignedShards() {
    return {.with_hosts = false, .with_repository = false, .with_explanation = true};
  }
  static ObserveWorld ForInventory() {
    return {.with_hosts = false, .with_repository = false, .with_inventory = true};
  }
  static ObserveWorld ForHosts() { return {.with_repository = false}; }
  static ObserveWorld ForNewImages() { return {.with_repository = false, .with_images = true}; }
  static ObserveWorld ForPreflight() { return {.with_inventory = true}; }
  static ObserveWorld ForOutcome() {
    return {.with_hosts = false,
            .with_repository = false,
            .with_explanation = true,
            .with_inventory = true};
  }

  // What a gate, or a recovery, asks while members are rolled.
  bool OfClusterAlone() const { return !with_hosts && !with_repository && !with_explanation; }
  bool operator==(const ObserveWorld&) const = default;
};
struct StartOperation {  // → OperationProgressed…, OperationEnded
  OperationOrder order;
  bool operator==(const StartOperation&) const = default;
};
struct CancelOperation {  // no result of its own: the operation ends
  std::string host;
  OperationId operation;
  bool operator==(const CancelOperation&) const = default;
};
// Begins the snapshot unless it exists, and follows it.
struct TakeSnapshot {  // → SnapshotSeen…, the last one with a state that is not IN_PROGRESS
  std::string repository, name;
  // Where it is named: `repository` is first made below this one for this snapshot alone, and
  // verified by every node (own_repository.h). Empty: it is there.
  std::string parent = {};
  bool operator==(const TakeSnapshot&) const = default;
};
struct DeleteSnapshot {  // → CallEnded, with a sentence in `names` where something stays behind
  std::string repository, name;
  // The repository was made for it alone: its registration goes as well.
  bool with_repository = false;
  bool operator==(const DeleteSnapshot&) const = default;
};
struct PutSettings {    // → CallEnded
  Settings persistent;  // also those of the write hold of 0.1.0, which are transient
  // Instead of those. CallEnded has a sentence in `names` for each that the cluster rejects.
  SettingTexts transient = {};
  bool operator==(const PutSettings&) const = default;
};
// Takes away the settings that a newer version has archived: while there is one, every change of
// cluster settings is refused (opensearch.md 1.4).
struct ClearArchived {  // → CallEnded
  bool operator==(const ClearArchived&) const = default;
};
struct Flush {  // → CallEnded
  int times = 1;
  bool operator==(const Flush&) const = default;
};
// Registers a repository in a cluster that began anew.
struct RegisterRepository {  // → CallEnded
  std::string name, type;
  std::map<std::string, std::string> settings;
  bool operator==(const RegisterRepository&) const = default;
};
// rollout::RestoreSnapshot (planning/restore.h) → CallEnded
// Restores what no snapshot contains: the registrations of repositories, and that indexes are
// closed.
struct RestoreMetadata {  // → CallEnded, with a sentence in `names` for each refusal
  std::vector<RepositorySpec> repositories;
  std::vector<std::string> closed_indices;
  bool without_policies = false;  // an ISM job that is attached runs, even on a closed node
  std::map<std::string, uint64_t> settings_versions =
      {};  // see opensearch::KeepSnapshotsRestorable
  bool operator==(const RestoreMetadata&) const = default;
};
// The numbers are stored.
enum class CopyStage {  // NOLINT(performance-enum-size)
  kPrepare,             // only starts the temporary nodes, and has no result
  kClosed,
  kOpen
};

// Copies a rollback's retained writes. It ends by itself once the rollout pauses.
struct CopyWrites {  // → CopyProgressed…, CopyEnded
  CopyStage stage = CopyStage::kClosed;
  bool operator==(const CopyWrites&) const = default;
};

// Has the cluster try again the shards that it has given up (five failed tries each).
struct RetryFailedShards {  // → CallEnded
  // False: running recoveries start over. True: they continue, and replicas stop waiting for a node
  // that has left.
  bool only_unassigned = false;
  bool operator==(const RetryFailedShards&) const = default;
};
// Moves the vote away from these nodes and waits until it is elsewhere (opensearch.md 1.2).
struct AddVotingExclusion {  // → CallEnded
  std::vector<std::string> nodes;
  bool operator==(const AddVotingExclusion&) const = default;
};
// Takes every voting exclusion back, whether or not its node is in the cluster.
struct ClearVotingExclusions {  // → CallEnded
  bool operator==(const ClearVotingExclusions&) const = default;
};
struct StopPolicies {  // → CallEnded
  std::vector<std::string> names;
  bool operator==(const StopPolicies&) const = default;
};
struct StartPolicies {  // → CallEnded
  std::vector<std::string> names;
  bool operator==(const StartPolicies&) const = default;
};
// Waits in the cluster until `condition` holds or `timeout` is over.
struct AwaitHealth {  // → HealthSeen
  HealthCondition condition;
  Millis timeout{};
  std::vector<std::string> avoid_nodes;
  bool operator==(const AwaitHealth&) const = default;
};
struct ReadNodes {           // → NodesSeen
  bool with_health = false;  // also their plugins, and every endpoint
  bool operator==(const ReadNodes&) const = default;
};
// The container as its agent last reported it; `fresh`: as the agent sees it when it is asked,
// which costs the host a resolved configuration.
struct ReadContainer {  // → ContainerSeen
  std::string host, project, service;
  bool fresh = false;
  std::string url = {};  // asked as well where the container runs, by the controller itself
  bool operator==(const ReadContainer&) const = default;
};
struct ReadLog {  // → LogSeen
  std::string host, project, service;
  int lines = 10;
  bool operator==(const ReadLog&) const = default;
};
// A timer that outlives the process: on recovery it is set again.
struct SetTimer {  // → TimerFired
  Time at{};
  bool operator==(const SetTimer&) const = default;
};

using Action = std::variant<ObserveWorld, StartOperation, CancelOperation, TakeSnapshot,
                            DeleteSnapshot, PutSettings, ClearArchived, Flush, RetryFailedShards,
                            AddVotingExclusion, ClearVotingExclusions, StopPolicies, StartPolicies,
                            AwaitHealth, ReadNodes, ReadContainer, ReadLog, SetTimer,
                            RegisterRepository, RestoreSnapshot, RestoreMetadata, CopyWrites>;

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_ACTION_H_
