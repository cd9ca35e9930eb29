// A plan: the ordered batches, worked out from the cluster file and from what was observed.
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_PLAN_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_PLAN_H_

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/base/ids.h"
#include "common/base/status.h"
#include "common/base/time.h"
#include "controller/model/cluster_spec.h"
#include "controller/model/observation.h"
#include "controller/model/operation.h"
#include "controller/rollout/planning/drain_request.h"
#include "controller/rollout/planning/inventory.h"
#include "controller/rollout/planning/paths.h"
#include "controller/rollout/planning/undo.h"
#include "controller/rollout/planning/versions/release_lookup.h"
#include "controller/rollout/planning/world/world.h"

namespace drover::rollout {

enum class Kind { kUpgrade, kRestart, kRollback };
enum class Strategy { kRolling, kFull };

enum class Verdict { kPass, kWarn, kBlock, kWaived, kNotChecked };

struct CheckProblem {
  std::string evidence, remedy;
  bool operator==(const CheckProblem&) const = default;
};

struct CheckResult {
  std::string id, title;
  Verdict verdict = Verdict::kNotChecked;
  std::string evidence, remedy;
  std::string waived_by = {}, waived_reason = {};  // of kWaived
  bool not_checked = false;  // it could not run; also set if that blocks or was waived
  // Of kWaived: the subjects of the problems that the waiver covers. Empty: it covers all.
  std::vector<std::string> subjects = {};
  // These four are described in drover.control.v1.CheckResult.
  std::vector<CheckProblem> problems = {};
  bool runs_later = false, needs_admin_certificate = false, needs_login = false;
  bool operator==(const CheckResult&) const = default;
};

// Replicas of a shard that had no home before the rollout: every data node held a copy already.
struct HomelessReplicas {
  std::string index;
  int shard = 0, replicas = 0;
  bool operator==(const HomelessReplicas&) const = default;
};

// What a rollback does with a member's data volume while the member is stopped. What was there is
// set aside on its host, and stays until it is removed by name.
enum class VolumeChange {
  kNone,
  kRestore,   // it gets the contents of the cold copy back
  kSetAside,  // it starts empty
};

// Why a member is not down together with those of the batch before its own.
struct KeptOut {
  std::string rule;    // "R1" (batches.h); empty: it is in the first batch that there is for it
  std::string other;   // the member that it would have to be down with; empty: no single one
  std::string reason;  // a sentence
  bool operator==(const KeptOut&) const = default;
};

// What a node offered its clients when the plan was made. Empty fields are not compared.
struct NodeBaseline {
  std::string endpoint = {};  // at which it answered
  bool port_open = false;
  std::string cluster_name = {}, certificate_issuer = {};
  std::vector<std::string> plugins = {};
  NodeAccess access = {};
  bool operator==(const NodeBaseline&) const = default;
};

struct PlannedMember {
  std::string name;  // of the node
  std::string host, project, service;
  std::string node_id;
  std::vector<std::string> roles;
  std::string from_image, to_image;
  bool elected_manager = false;
  int batch = 0;  // 0 is the first
  std::string note;
  // The path in its container that is copied before the new image opens it; empty: none.
  std::string cold_copy = {};
  // Where its container keeps its data; empty where its node was not seen.
  std::string data_path = {};
  VolumeChange volume = VolumeChange::kNone;
  // Where it keeps data beside `data_path`: no verb copies, restores or sets those aside.
  std::vector<std::string> more_data_paths = {};
  std::string image_id = {};  // of the image that it runs, on its host
  Millis stop_grace{};        // that its file gives it to stop
  // Other services of its project that get their new image by the same edit.
  std::vector<std::string> along = {};
  KeptOut kept_out = {};
  std::string to_version =
      {};  // if it is not the plan's target: a revert can return to mixed versions
  // Set if `to_image` is taken from its host instead of being pulled.
  std::string to_image_id = {};
  // The tag of the running image has moved or will move, so that image gets another one first.
  bool retains_image = false;
  std::string restores_image = {};  // the retained image that `to_image` is moved back to
  bool added = false;               // in a rollback: the upgrade did not know this node
  // A node gets a trial start, and Dashboards is asked for its status.
  bool checks_start = false;
  std::string home = {};  // the node's path.home; empty if it is unknown
  NodeBaseline baseline = {};
  std::string no_return = {};  // why it would not get its previous container back after a failure
  std::vector<std::string> needed_plugins = {};  // in a rollback: those it ran before the upgrade
  std::string tracked_file = {};  // the file that gets its new image, if Git tracks that
  // A repair starts this container, because Compose would replace it with one of another image.
  std::string container = {};
  bool recreates = false;          // a repair replaces its container, even if Compose would keep it
  bool data_was_replaced = false;  // its container has other data mounted than a repair has tried
  // What a rollback has found: an empty volume, or the version that wrote its data, if known.
  bool had_no_data = false;
  std::string data_version = {};
  std::vector<std::string> repo_paths = {};  // its path.repo
  bool was_down = false;                     // in a rollback: the cluster answered without it
  bool operator==(const PlannedMember&) const = default;
};

// An operator goes on although `check` blocks.
struct Waiver {
  std::string check, reason, by;
  bool operator==(const Waiver&) const = default;
};

// A backup that an operator has elsewhere, and says so for the record.
struct OwnBackup {
  std::string name, reason, by;
  bool operator==(const OwnBackup&) const = default;
};

// What there is to go back to when a member stops.
enum class Backup {
  kSnapshot,
  kColdCopies,  // volume backups of every node, and no snapshot
  kElsewhere,   // the operator's own
  kNone,        // a restart changes neither image nor data, and there is no repository
};

// What a restore needs to know about the cluster in a volume backup.
struct BackupContents {
  Inventory inventory = {};
  // The settings that the rollout had changed for the stop → the owner's values.
  std::map<std::string, std::optional<std::string>> settings = {};
  std::vector<std::string> policies = {};  // the snapshot policies that it had stopped
  // Service → the backup's image, if the Compose file names another one on this host.
  std::map<std::string, std::string> images = {};
  bool is_copy = false;  // the original cluster may still run
  bool operator==(const BackupContents&) const = default;
};

// An open rollout that the start of a plan ends, and what it has yet to restore in the cluster.
struct Takeover {
  std::string rollout;
  std::map<std::string, std::optional<std::string>> settings = {};  // the owner's values
  std::vector<std::string> policies = {}, exclusions = {};
  std::map<std::string, std::string> transient = {};  // settings that the cluster has lost
  bool operator==(const Takeover&) const = default;
};

// What an operator asked for.
struct PlanRequest {
  std::string cluster;
  Kind kind = Kind::kUpgrade;
  Strategy strategy = Strategy::kRolling;
  std::string to_version;
  std::string image;  // full reference; empty: the tag is replaced
  // Go on with an upgrade whose controller is gone, from the newest snapshot that names one.
  bool adopt = false;
  // Of a restart: names of the members to restart; empty: all. Of a repair: their places; in
  // its plan, only of those that it restarts although they run.
  std::vector<std::string> members = {};
  // The operator accepts that the cluster does not serve while its only cluster manager restarts.
  bool accept_downtime = false;
  // Where one hop does not lead to `to_version`: plan the first of several. FirstHop then puts that
  // hop's version into to_version and where the way ends into final_version.
  bool follow_path = false;
  std::vector<std::string> via;  // versions to stop over at; empty: those that Drover knows
  // Empty: to_version. For a repair, this and `image_pattern` are --to and --image of the upgrade
  // that follows.
  std::string final_version;
  // A major upgrade does not pause before its point of no return.
  bool accept_no_return = false;
  std::vector<Waiver> waivers = {};
  // Of a rollback: the rollout that is undone, and the tier that is asked for (opensearch.md M4);
  // 0: the best that is open.
  std::string undoes = {};
  int tier = 0;
  std::optional<OwnBackup> own_backup = {};
  std::string image_pattern = {};  // `image` as requested, if FirstHop replaced {version} in it
  // The target is what the Compose files name, and no file is written (from_files.h).
  bool from_files = false;
  // Take the snapshot and pull the images now, and stop the first node in a maintenance window.
  bool wait_for_window = false;
  std::optional<DrainRequest> drain = {};  // of a restart: its nodes stay down for their host
  // The operator has named no strategy, so a single node may get a full-cluster restart.
  bool any_strategy = false;
  bool leave_failed = false;  // no return to service
  bool unattended = false;    // see unattended/checks.h
  // Drover chose `to_version` from a range or read it from an image (releases.h), and says how.
  bool resolved = false;
  std::vector<std::string> target_notes = {};
  ReleaseLookup lookup = {};
  // In a campaign: release → a selected cluster on which it has failed or was rolled back.
  std::map<std::string, std::string> rejected_elsewhere = {};
  // In a campaign: series → the release that earlier waves got. A range chooses no newer one.
  std::map<std::string, std::string> earlier_releases = {};
  // A companion's image with the nodes' version, which does not exist → the one that it gets.
  std::map<std::string, std::string> companion_images = {};
  bool repair = false;  // its nodes are down before it begins (repair/)
  std::optional<Millis> min_healthy_time = std::nullopt;  // instead of the rule
  // A restart of no node, which brings the companions to the version that the nodes run.
  bool companions_only = false;
  bool backup_only = false;  // a full-cluster restart whose purpose is its volume backups
  std::optional<BackupContents> restored = {};  // a repair that starts the data of this backup
  std::optional<Takeover> takeover = {};
  Millis min_release_age{};         // of what a range chooses
  bool discard_writes = false;      // of a rollback or a revert
  std::string campaign = {};        // the ID of the one that asks
  bool accept_loss = false;         // of a rollback
  bool without_repository = false;  // a rolling upgrade may rely on its volume backups alone

  bool Waives(const std::string& check) const;
  bool MayRelyOnVolumes() const { return strategy == Strategy::kFull || without_repository; }
  // The same containers start again, so no edit of their files takes effect.
  bool KeepsContainers() const { return drain || backup_only; }
  // An upgrade, or a restart with another image: its `to_version` is the one that runs.
  bool HasTarget() const { return kind != Kind::kRollback && !to_version.empty(); }
  bool MovesCompanions() const {
    return HasTarget() && (kind == Kind::kUpgrade || from_files || companions_only);
  }
  bool operator==(const PlanRequest&) const = default;
};

// How long the parts of earlier rollouts of the cluster took; what "expected" rests on.
struct History {
  int rollouts = 0;
  Millis snapshot{}, prefetch{}, member{};
  uint64_t snapshot_bytes_per_second = 0;  // 0: no snapshot was large enough to tell
};

// What the snapshot of a plan is expected to copy. No value: unknown.
struct SnapshotCost {
  std::optional<uint64_t> total_bytes = std::nullopt;  // of all primaries
  std::optional<uint64_t> copy_bytes = std::nullopt;
  std::optional<Millis> expected = std::nullopt;
  std::string basis = {};  // how the numbers came about, or why there are none
};

struct Plan {
  PlanId id;
  PlanRequest request;
  ClusterSpec spec;
  std::string from_version;
  std::vector<PlannedMember> members;  // in the order of their batches
  // Other services of the cluster file that follow the last member, named SERVICE@HOST.
  std::vector<PlannedMember> companions;
  std::vector<PlannedMember> others;  // of the cluster, not asked for: left alone
  int batches = 0;
  std::vector<CheckResult> checks;
  RepositoryView repository;
  Backup backup = Backup::kSnapshot;
  std::string snapshot;  // the name it will get; empty: none is taken
  // Where it goes, made for it alone below the cluster's own repository; empty: into that one.
  std::string own_repository;
  // Those that searchable snapshots of the cluster live in. A snapshot of the cluster holds no data
  // of them, so a fresh cluster needs these repositories too.
  std::vector<RepositoryView> repositories_in_use = {};
  int observed_nodes = 0;
  std::map<std::string, uint64_t> documents;  // index → count, open indexes
  Millis expected{};
  std::string expected_from;
  Time created_at{};
  std::string created_by;
  // What the plan was made from: a thing that can be named → its state then. Compared at the start.
  std::map<std::string, std::string> fingerprint;
  // Set where the plan goes on with an upgrade whose controller is gone: what `snapshot`, which is
  // there already, says of it.
  std::optional<SnapshotOrigin> adopted;
  // The only cluster manager, where it is among `members`: while it restarts nothing can take over.
  // Empty: the cluster serves all the time.
  std::string downtime_of;
  Millis downtime{};  // how long that is expected to take
  std::vector<HomelessReplicas> homeless;
  // The way to request.final_version with what each hop needs; this plan is for the first.
  std::vector<Hop> hops;
  std::optional<Undo> undo;  // of a rollback
  // One of the endpoints is a cluster manager's: it tells when the managers have found each other.
  bool managers_answer = false;
  // Where several members may be down at once: what makes most of the batches; empty: no one thing.
  std::string slowed_by = {};
  // Some nodes ran the target version before the snapshot, so the old version may be unable to read
  // it.
  bool mixed_versions = false;
  SnapshotCost snapshot_cost = {};
  Millis preparation{};     // the part of `expected` before the first stop
  int observed_shards = 0;  // copies
  // If the new version does not start, the previous containers get their data back and start again.
  // In a rolling upgrade or restart, that holds for the nodes without `no_return`.
  bool returns_to_service = false;
  // Of a repair of all nodes: the indexes in their data directories.
  std::vector<std::string> stored_indexes = {};
  // Of a repair: the upgrade that installed its version, if that has not been rolled back.
  std::string last_upgrade = {};
  // How long the first data node serves before the next stop, or else before the end.
  Millis min_healthy_time{};
  // Why a rollback from its snapshot would have been refused when the plan was made.
  std::vector<std::string> restore_obstacles = {};
  // A major upgrade pauses while a rollback from replicas works. Plans of earlier releases pause
  // before the last old node.
  bool pauses_while_free = false;
  // A rolling upgrade backs up the volumes of the running nodes; or else why it cannot.
  bool links = false;
  std::string no_links = {};

  // What has to fit into a maintenance window.
  Millis ExpectedInWindow() const {
    return request.wait_for_window ? expected - preparation : expected;
  }
  // Its members form no cluster: nothing is asked of one, and nothing is changed in it.
  bool OfService() const { return spec.service.has_value(); }
  // Every member is down at the same time (opensearch.md M3).
  bool StopsAll() const {
    return request.strategy == Strategy::kFull || (request.drain && request.drain->outage);
  }
  bool HasDowntime() const { return StopsAll() || !downtime_of.empty(); }
  bool Startable() const;  // no check blocks
  // Of the cluster that was observed; in a rollback, of the one that was backed up.
  std::string ClusterUuid() const;
  bool ChangesVersion() const { return request.kind != Kind::kRestart; }
  // A plain restart recreates the containers from the images that their hosts have: nothing is
  // pulled, no file is edited.
  bool ChangesImages() const { return ChangesVersion() || request.HasTarget(); }
  bool EditsFiles() const {
    const auto differs = [](const PlannedMember& one) { return one.from_image != one.to_image; };
    return request.repair ? std::ranges::any_of(members, differs)
                          : ChangesImages() && !request.from_files;
  }
  // The containers already are what the Compose files describe.
  bool ChangesNothing() const { return members.empty() && companions.empty(); }
  bool HasNoWork() const { return (request.from_files || request.resolved) && ChangesNothing(); }
  const std::string& SnapshotRepository() const {
    return own_repository.empty() ? spec.snapshot.repository : own_repository;
  }
  // The version that every member runs at the end.
  const std::string& Target() const { return ChangesImages() ? request.to_version : from_version; }
  const std::string& TargetOf(const PlannedMember& member) const {
    return member.to_version.empty() ? Target() : member.to_version;
  }
  bool Reverts() const { return undo && !undo->reverts.empty(); }
  bool RevertsAutomatically() const { return undo && undo->failed; }
};

// The request for the first hop of its way, by the versions that the cluster runs now; as it is
// where it follows no path, needs no other hop or the cluster was not seen. INVALID_ARGUMENT where
// a version cannot be read, or where one image is named for several versions.
StatusOr<PlanRequest> FirstHop(const PlanRequest& request, const ClusterSpec& spec,
                               const World& world);

// Works out the plan. INVALID_ARGUMENT where the request itself is wrong (no version, an unknown
// strategy); everything about the world that forbids it is a check in the plan.
StatusOr<Plan> MakePlan(const PlanId& id, const PlanRequest& request, const ClusterSpec& spec,
                        const World& world, const History& history);

// The plan for a cluster that runs its target already.
Plan MakeEmptyPlan(const PlanId& id, const PlanRequest& request, const ClusterSpec& spec,
                   const World& world);

// The image that a companion gets with this version of the cluster.
std::string CompanionImage(const CompanionSpec& companion, const std::string& version);

// The preflight checks (opensearch.md section 4a) without a plan; `request.to_version` may be
// empty.
std::vector<CheckResult> RunChecks(const PlanRequest& request, const ClusterSpec& spec,
                                   const World& world);

// Those of them that look into the new image; to be run once every host has it.
std::vector<CheckResult> RunImageChecks(const PlanRequest& request, const ClusterSpec& spec,
                                        const World& world);

// What a check is, for people.
struct CheckDefinition {
  std::string id, title, asks;
  std::string not_waivable;  // why; empty: an operator can waive it
};
std::vector<CheckDefinition> CheckDefinitions();

// INVALID_ARGUMENT where one names no check, a check that cannot be waived, or no reason.
Status CheckWaivers(const std::vector<Waiver>& waivers);

// Names of what is different between two fingerprints, a sentence each; empty where nothing is.
std::vector<std::string> Differences(const std::map<std::string, std::string>& planned,
                                     const std::map<std::string, std::string>& now);

std::map<std::string, std::string> Fingerprint(const ClusterSpec& spec, const World& world);

// The folder inside an image whose names are the plugins that it holds.
const std::string& PluginFolder();

// Environment variables of a service that member matching and checks read.
const std::vector<std::string>& WantedEnvironment();

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_PLAN_H_
