// The durable state of one rollout. Step() is its only writer.
#ifndef DROVER_CONTROLLER_ROLLOUT_ROLLOUT_H_
#define DROVER_CONTROLLER_ROLLOUT_ROLLOUT_H_

#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "controller/rollout/action.h"
#include "controller/rollout/backups/return_backup.h"
#include "controller/rollout/backups/volume_backups.h"
#include "controller/rollout/drain/drain_state.h"
#include "controller/rollout/holds.h"
#include "controller/rollout/hooks/hook_state.h"
#include "controller/rollout/node/node_state.h"
#include "controller/rollout/pending_cleanup.h"
#include "controller/rollout/planning/plan.h"
#include "controller/rollout/wait.h"
#include "controller/rollout/writes/retained_writes.h"

namespace drover::rollout {

enum class Phase {
  kPlanned,
  kChecking,
  kSnapshotting,
  kPrefetching,
  kRolling,
  kFinishing,
  kRestoring,  // putting settings back and starting stopped members, on the way to `after_restore`
  kPaused,
  kSucceeded,
  kFailed,
  kAborted,
  kRollingBack,
  kRolledBack
};

bool HasEnded(Phase phase);

enum class MemberStep {
  kPending,
  kFreeze,
  kFlush,
  kStop,
  kLeft,
  kHeld,
  kCopy,
  kSetImage,
  kUp,
  kJoined,
  kThaw,
  kRecovered,
  kDone,
  kFailed
};

std::string Name(Phase phase);      // "ROLLING"
std::string Name(MemberStep step);  // "SET_IMAGE"

// The columns of the watch screen; each with its own clock.
enum class Cell { kPrefetch, kStop, kUp, kJoin, kRecover };
inline constexpr int kCells = 5;
struct CellTimes {
  std::optional<Time> started_at, ended_at;
  bool failed = false;
  std::string text;
  uint64_t bytes_done = 0, bytes_total = 0;
  bool operator==(const CellTimes&) const = default;
};

// What is done about a failed member before the rollout pauses, in this order.
enum class Aftermath { kLog, kLook, kStop, kSettled };

struct MemberFailure {
  MemberStep step = MemberStep::kPending;
  std::string reason, evidence;
  std::vector<std::string> log_lines;
  Aftermath aftermath = Aftermath::kLog;
  // The node started on data that is not its own. It is stopped, and only a resume starts it again.
  bool other_data = false;
  health::Cause cause = health::Cause::kNone;  // none if an operation has failed, and not the node
  std::string root_cause = {};
  // A rollback has restored its data, and the newer version has it again. It cannot continue.
  bool newer_data = false;
  bool operator==(const MemberFailure&) const = default;
};

// RESTORING: starting a stopped node again.
struct MemberRestoring {
  bool examined = false;  // its container may start with the old image
  bool awaited = false;   // it was started, and has not joined yet
  std::string fate;       // the result, for the outcome; empty until there is one
  bool operator==(const MemberRestoring&) const = default;
};

// The result of a node's trial start, or of the request to Dashboards.
struct StartCheck {
  Verdict verdict = Verdict::kNotChecked;
  std::string evidence = {};
  std::string remedy = {};   // if there is a particular one
  bool has_started = false;  // and blocks because of how it answers
  bool needs_login = false;  // as in CheckResult
  bool operator==(const StartCheck&) const = default;
};

// How far a node is in a return to service. From kRestore on, its data may have been changed. The
// numbers are stored.
enum class ReturnStep { kNone, kCompare, kStop, kCompareAgain, kCompared, kRestore, kRestored };

// What the rollout has seen of a node since it joined. See health/watching.h.
struct NodeWatch {
  std::optional<Time> serving_since;
  std::optional<Time> silent_since;  // out of the cluster, or without an answer at its endpoint
  std::optional<Time> retried_at;  // the last resume after a failure; earlier crashes do not count
  bool needs_restart = false;      // although it is in the cluster on the target version
  bool endpoint_was_down = false;  // already before its stop
  bool operator==(const NodeWatch&) const = default;
};

struct MemberState {
  MemberStep step = MemberStep::kPending;
  std::array<CellTimes, kCells> cells;
  bool prefetched = false;
  std::string digest;     // of the prefetched image
  std::string image_id;   // of it on the member's host
  std::string version;    // that the node reported after it joined
  OperationId set_image;  // the SetImage that changed the file; empty before, and once put back
  NodeState node;
  bool unclean_stop = false;
  bool crashed = false;  // its new container kept ending and was stopped; none was started since
  NodeBackup backup;
  std::string aside;      // where on its host its volume from before is, once it was changed
  std::string container;  // id of the one that the last UpService made; empty where unknown
  bool skipped = false;   // an operator asked to leave it as it is
  bool held = false;      // waits in its batch for members that are down already
  MemberRestoring restoring;
  // Of the present step: what was last seen of it, and when that last changed.
  std::string progress_mark;
  std::optional<Time> progress_at;
  std::optional<Wait> wait;
  std::optional<MemberFailure> failure;
  int attempts = 0;                // of the present step
  int late_stops = 0;              // how often a stop that did not happen sent it back to its gate
  std::optional<Time> step_since;  // when the present step began
  // When the rollout last stopped or started its container. A later start was somebody else's.
  std::optional<Time> operated_at;
  std::string join_error;  // why the cluster cannot be asked whether the node has joined
  std::string join_fault;  // why it has not, by its log
  bool booting = false;    // its host reports that it has not finished starting
  std::optional<StartCheck> start_check;
  ReturnStep return_step = ReturnStep::kNone;
  bool half_restored = false;  // a restore of that return has ended without saying otherwise
  ReturnBackup return_backup;
  NodeWatch watch;
  Security new_security = Security::kUnknown;  // set if its next container turns that on or off
  bool closed = false;  // a closed start was ordered, and no open container was seen since
  bool operator==(const MemberState&) const = default;

  bool NewImageRan() const { return node.NewImageRan(); }
};

struct SnapshotProgress {
  std::string state;
  int shards_done = 0, shards_total = 0, shards_failed = 0;
  uint64_t bytes_done = 0, bytes_total = 0;
  std::optional<Time> started_at, ended_at;
  Time progress_at{};  // last time a number moved
  // Set for a snapshot that replaces the planned one, which was too old by the first stop.
  std::string name = {};
  bool outdated = false;    // the old version serves again after a failure, so another one is due
  int discarded = 0;        // earlier ones of this name that failed their trial restore
  std::string caveat = {};  // what the trial restore has shown, for the outcome
  bool operator==(const SnapshotProgress&) const = default;
};

// An action whose result has not come yet: the outbox. After a restart it is performed again with
// the same id.
struct Outstanding {
  ActionId id;
  Action action;
  int member = -1;  // index in the plan's members; -1: the rollout's own
  bool operator==(const Outstanding&) const = default;
};

enum class Refused { kNone, kCheck, kPolicy, kStale, kHosts };

// ROLLING: the current batch.
struct RollingState {
  bool flushed = false;   // so its gate is checked again
  bool rerouted = false;  // RetryFailedShards was tried
  // When the cluster state was last requested during its recovery.
  std::optional<Time> observed_at = std::nullopt;
  std::optional<Time> window_opens = std::nullopt;  // set while the first stop waits for that
};

// ROLLING, in a tier 3 rollback: filling the new cluster from the snapshot.
struct RefillState {
  bool repository_registered = false;
  int restored_groups = 0;        // groups of indexes that were requested
  bool awaits_primaries = false;  // of the last of those
};

struct FinishingState {
  bool metadata_restored = false;  // the RestoreMetadata of a rollback has ended
};

struct RestoringState {
  bool looked = false;  // the final observation is done
  std::optional<Time> restore_since;
  // An operator's pause does not wait for the cluster beyond this time.
  std::optional<Time> pause_by = std::nullopt;
};

// How the cluster's nodes differed from the plan's when they were last compared.
struct MembershipChanges {
  std::vector<std::string> added_nodes;
  std::vector<std::string> removed_nodes;  // gone from the cluster and from its file
};

// The return to service after the latest failure.
struct ReturnState {
  std::string obstacle;                        // why it was given up; empty if it was not
  std::vector<std::string> kept;               // where the failed nodes' data and logs are
  std::vector<std::string> edited_files = {};  // which the previous containers mount too
  int repetitions = 0;                         // how often it has begun again
};

// Something around the nodes that does not work, although the rollout has done its part.
struct StackProblem {
  std::string text = {}, command = {};
  std::string host = {}, project = {}, service = {};  // if it is a service that does not run
  std::string write_target = {};  // if it is one of kWriteSection that refuses writes
};

struct StackState {
  std::vector<std::string> started;  // "HOST/PROJECT/SERVICE" of those that had exited
  std::optional<Time> waiting_since;
  std::vector<StackProblem> problems;
};

// What the last observation of the cluster means for the commands that an operator is offered.
struct Prospects {
  // What FindWayBack chose. No value if nothing was observed since the last change.
  std::optional<int> rollback_tier;
  // Of a pause: failed node → why the remaining nodes could not stop without it, or an empty text.
  std::map<std::string, std::string> skip_obstacles;
};

struct Downtime {
  std::optional<Time> from = std::nullopt;  // not known if the rollout has found the cluster down
  std::optional<Time> until = std::nullopt;
};

struct OutcomeSummary {
  std::vector<std::string> routine;   // lines of the outcome that only confirm the plan
  std::optional<uint64_t> documents;  // set if every open index has as many as expected
  int indexes = 0;
  std::optional<Downtime> downtime;          // the latest
  std::vector<std::string> written_indexes;  // by clients, in a rollout with downtime
};

struct Rollout {
  RolloutId id;
  std::shared_ptr<const Plan> plan;  // never changes; stored once

  Phase phase = Phase::kPlanned;
  Phase resume_phase = Phase::kPlanned;   // where kPaused goes on
  Phase after_restore = Phase::kPlanned;  // kPaused, kAborted or kFailed
  std::string reason;                     // of a pause, a failure, an abort
  std::vector<Hold> holds;
  Refused refused = Refused::kNone;  // of a rollout that FAILED before anything was touched
  std::vector<std::string> changes;  // kStale: what is different from the plan

  int batch = 0;
  std::vector<MemberState> members;     // like plan->members
  std::vector<MemberState> companions;  // like plan->companions; of the steps some
  PendingCleanup cleanup;
  HookState hooks;
  // Before the next change of settings, those that a newer version archived are taken away.
  bool clear_archived = false;
  // Those that were: names, as they were called before.
  std::vector<std::string> lost_settings;
  // It was said, by a pause or an event, that the next stop is the one of the last old-major node.
  bool no_return_announced = false;
  SnapshotProgress snapshot;
  bool snapshot_done = false;
  RollingState rolling;
  RefillState refill;
  FinishingState finishing;
  RestoringState restoring;
  DrainState drain;
  int attempts = 0;                 // of the rollout's own present action
  std::optional<Time> progress_at;  // of the present gate: last time a number moved
  std::string progress_mark;        // those numbers
  // Until when a call that ended with an error may still change the cluster.
  std::optional<Time> settle_until;
  std::string health;
  std::optional<Wait> wait;
  std::vector<Outstanding> outstanding;
  // Agents that are not connected now, of hosts of this rollout.
  std::vector<std::string> lost_hosts;
  // Which way back there is, as of the last look at the cluster (opensearch.md M4); empty before.
  std::string rollback;
  VolumeBackups backups;
  MembershipChanges membership;
  ReturnState returning;
  StackState stack;
  Prospects prospects;
  RetainedWrites writes;
  // Changes of certificate, name or plugins for which the rollout has paused. A resume accepts
  // them.
  std::vector<std::string> reported_changes;
  // Of the cluster that a tier 3 rollback has created; empty until it has formed.
  std::string new_uuid;
  // Tasks that were running when a node stopped: ID → description.
  std::map<std::string, std::string> interrupted_tasks;

  uint64_t next_action = 1;
  uint64_t sequence = 0;  // of the last event committed
  Time created_at{};
  std::optional<Time> started_at, ended_at;
  std::string started_by;
  std::vector<std::string> outcome;
  OutcomeSummary summary;
  std::vector<CheckResult> checks;  // of the last time they ran
  // From before the first change; stored with the checks. Null if an earlier release began the
  // rollout.
  std::shared_ptr<const Inventory> inventory;

  // The nodes that belong to the cluster, whether or not they are running.
  int NodeCount() const {
    return plan->observed_nodes + static_cast<int>(std::ssize(membership.added_nodes) -
                                                   std::ssize(membership.removed_nodes));
  }
  bool WasRemoved(const PlannedMember& node) const {
    return std::ranges::count(membership.removed_nodes, node.name) > 0;
  }
  // The snapshot that a rollback restores; empty if there is none.
  const std::string& SnapshotName() const {
    return snapshot.name.empty() ? plan->snapshot : snapshot.name;
  }
};

// Whether the previous version has its data and containers back after the latest failure.
bool HasReturned(const Rollout& rollout);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_ROLLOUT_H_
