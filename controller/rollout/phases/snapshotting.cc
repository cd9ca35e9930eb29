// SNAPSHOTTING: the policies of others are stopped and the snapshot is taken, where the plan has
// one. Images are pulled meanwhile: a pull touches neither cluster nor project.
// If the first stop comes much later, the gate returns here for another, incremental snapshot.
#include "controller/rollout/phases/snapshotting.h"

#include <algorithm>
#include <set>

#include "common/base/time_name.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/control.h"
#include "controller/rollout/gate/recheck.h"
#include "controller/rollout/phases/comparing.h"
#include "controller/rollout/planning/snapshots/own_repository.h"
#include "controller/rollout/polling.h"
#include "controller/rollout/rollback/rollback.h"
#include "controller/rollout/rollback/undo_plan.h"
#include "controller/rollout/trial/trial_starts.h"

namespace drover::rollout {
namespace {

constexpr char kMend[] = ". Nothing was stopped: fix the cause, then start again";
constexpr Millis kSnapshotFreshFor{5 * 60'000};
constexpr int kMostSnapshots = 3;
// A longer one costs much to repeat, and would probably overlap another rollover.
constexpr Millis kShortSnapshot{60'000};

// Why the finished snapshot is no backup; empty where it is one (opensearch.md section 2). What the
// cluster itself does not have any more needs none.
std::string SnapshotProblem(const Engine& e, const SnapshotSeen& seen) {
  const SnapshotView& snapshot = seen.snapshot;
  if (snapshot.state.empty()) {
    return "repository " + e.plan().SnapshotRepository() +
           " does not list it: it was never finished. Check its free space, that every node can "
           "write to it, and the elected cluster manager's log";
  }
  if (snapshot.shards_total == 0 && !snapshot.failures.empty()) return snapshot.failures.front();
  if (snapshot.state != "SUCCESS" || snapshot.shards_failed > 0 || !snapshot.failures.empty()) {
    return "it ended as " + snapshot.state + ", " + std::to_string(snapshot.shards_failed) +
           " of " + std::to_string(snapshot.shards_total) + " shards failed" +
           (snapshot.failures.empty() ? "" : ": " + snapshot.failures.front());
  }
  if (snapshot.version != e.plan().from_version && !e.plan().mixed_versions) {
    return "it was taken by version " + snapshot.version + ", not " + e.plan().from_version;
  }
  std::set<std::string> settled(snapshot.indices.begin(), snapshot.indices.end());
  settled.insert(seen.deleted.begin(), seen.deleted.end());
  for (const auto& [index, docs] : e.plan().documents) {
    if (!settled.contains(index)) return "index " + index + " is not in it";
  }
  if (seen.defect.empty()) return "";
  return "it was taken " + std::to_string(kMostSnapshots) +
         " times, and OpenSearch refuses to restore it: " + seen.defect;
}

// Drover can restore a stream that has rolled over, but other tools cannot.
bool IsWorthRepeating(const Engine& e, const SnapshotSeen& seen) {
  if (e.r().snapshot.discarded + 1 >= kMostSnapshots) return false;
  const Millis took = seen.snapshot.ended_at - seen.snapshot.started_at;
  return !seen.defect.empty() || (!seen.trial.rolled_over.empty() && took <= kShortSnapshot);
}

void DiscardSnapshot(Engine& e, const SnapshotSeen& seen) {
  const std::string name = e.r().SnapshotName();
  const std::string why = seen.defect.empty()
                              ? "data stream " + Join(seen.trial.rolled_over) + " rolled over"
                              : seen.defect;
  ++e.r().snapshot.discarded;
  e.Say("snapshot.discarded",
        "snapshot " + name + " failed its trial restore, and is taken again: " + why, kOwnSlot,
        {{"snapshot", name}});
  e.WaitFor(kOwnSlot, "snapshot " + name + " to be deleted", std::nullopt, {WaitKind::kCluster});
  e.Do(kOwnSlot, "delete-snapshot", DeleteSnapshot{e.plan().SnapshotRepository(), name});
}

// Index management, or a nightly job, deletes old indexes at any time.
void SayDeleted(Engine& e, const std::vector<std::string>& names) {
  if (names.empty()) return;
  e.Say("snapshot.without",
        "deleted since the plan was made, so that no backup is needed: index " + Join(names));
}

void AwaitSnapshot(Engine& e) {
  e.WaitFor(kOwnSlot, "snapshot " + e.r().SnapshotName(),
            e.r().snapshot.progress_at + e.rules().snapshot_stall, {WaitKind::kSnapshot});
}

void UpdateSnapshot(Engine& e, const SnapshotView& seen) {
  SnapshotProgress& progress = e.r().snapshot;
  if (progress.shards_done != seen.shards_done || progress.bytes_done != seen.bytes_done ||
      progress.state != seen.state) {
    progress.progress_at = e.now();
  }
  progress.state = seen.state;
  progress.shards_done = seen.shards_done;
  progress.shards_total = seen.shards_total;
  progress.shards_failed = seen.shards_failed;
  // The cluster reports bytes only while the snapshot runs.
  if (seen.bytes_total > 0) progress.bytes_total = seen.bytes_total;
  progress.bytes_done = seen.state == "SUCCESS" ? progress.bytes_total : seen.bytes_done;
}

// A snapshot that has begun runs on in the cluster, whether or not Drover hears of it.
void OnSnapshotError(Engine& e, const SnapshotSeen& seen) {
  if (IsNews(e, kOwnSlot, seen.error)) e.Say("snapshot.error", seen.error);
  NoteLostAnswer(e);
  SnapshotProgress& progress = e.r().snapshot;
  if (progress.state.empty()) progress.state = seen.snapshot.state;
  const Millis silence = e.now() - progress.progress_at;
  // One error after a long silence proves nothing: the controller may have been suspended.
  const bool goes_on = ++e.r().attempts < kMaxAttempts ||
                       (!progress.state.empty() && silence <= e.rules().snapshot_stall);
  if (goes_on) return e.RetryLater(kOwnSlot, std::max(kRetryDelay, SnapshotInterval(silence)));
  BeginRestore(e, Phase::kFailed, "snapshot " + e.r().SnapshotName() + ": " + seen.error + kMend);
}

// The global state in a later snapshot must not contain the rollout's own settings, and the
// inventory must describe that snapshot.
void PrepareRefresh(Engine& e) {
  if (const Settings settings = e.r().cleanup.SettingsToRestore(); !settings.empty()) {
    return PutRecorded(e, "restore", settings);
  }
  if (AwaitsLostAnswer(e)) return;
  const ObserveWorld observe = ObserveWorld::ForInventory();
  e.Do(kOwnSlot, "inventory", observe);
}

}  // namespace

bool IsSnapshotOld(const Engine& e) {
  const SnapshotProgress& taken = e.r().snapshot;
  // A replacement counts from its end, or a slow repository would keep the rollout from starting.
  const std::optional<Time> since = taken.name.empty() ? taken.started_at : taken.ended_at;
  return e.r().snapshot_done && since && e.now() - *since > kSnapshotFreshFor;
}

DeleteSnapshot SnapshotRemoval(const Rollout& rollout) {
  const Plan& plan = *rollout.plan;
  const std::string& name = rollout.SnapshotName();
  return {plan.SnapshotRepository(), name,
          plan.own_repository == OwnRepositoryName(plan.spec.snapshot.repository, name)};
}

void OnSnapshotDeleted(Engine& e) {
  SnapshotProgress none;
  none.name = e.r().snapshot.name;
  none.discarded = e.r().snapshot.discarded;
  e.r().snapshot = none;
}

bool NeedsSnapshotToGoBack(const Rollout& rollout) {
  const Plan& plan = *rollout.plan;
  // The agents may remove the backups of running nodes.
  return plan.ChangesVersion() && !plan.undo &&
         FindWayBack(rollout, nullptr, plan.links && NewImageRan(rollout) ? 3 : 0).tier == 3;
}

void ReportSnapshot(Engine& e, const World& world) {
  if (!e.r().snapshot.caveat.empty()) e.r().outcome.push_back("snapshot: " + e.r().snapshot.caveat);
  if (!NeedsSnapshotToGoBack(e.r())) return;
  std::string obstacles = DescribeRollbackObstacles(e.r(), world);
  if (!obstacles.empty()) e.r().outcome.push_back(std::move(obstacles));
}

bool RefreshesSnapshot(Engine& e, const ClusterObservation& cluster) {
  const bool is_due = HasStopped(e.r())
                          ? e.r().snapshot.outdated && e.r().snapshot_done && !NewImageRan(e.r())
                          : IsSnapshotOld(e);
  if (e.plan().undo || e.plan().adopted || !is_due) return false;
  // It changes no version, and the nodes of other clusters on its host may be stopping already.
  if (e.plan().request.drain) return false;
  // The old version could not restore what an upgraded node writes.
  const auto is_old = [&e](const NodeView& node) { return node.version == e.plan().from_version; };
  if (!std::ranges::all_of(cluster.nodes, is_old) || cluster.health.status == "red") return false;
  const std::string name = e.plan().snapshot + "-" + NameByTime(e.now());
  e.Say("snapshot.outdated",
        "snapshot " + e.r().SnapshotName() + " is too old to roll back to; " + name +
            " adds what changed since, before the first node stops",
        kOwnSlot, {{"snapshot", e.r().SnapshotName()}, {"next", name}});
  e.r().snapshot = {};
  e.r().snapshot.name = name;
  e.r().snapshot_done = false;
  e.r().resume_phase = Phase::kSnapshotting;
  e.Enter(Phase::kSnapshotting);
  return true;
}

void OnSnapshottingObserved(Engine& e, const World& world) {
  if (!world.cluster_error.empty()) {
    if (!e.Stalled(e.rules().snapshot_stall)) return e.RetryLater(kOwnSlot, kRetryDelay);
    return BeginRestore(e, Phase::kFailed, world.cluster_error + kMend);
  }
  RecordInventory(e, world);
  e.r().snapshot.started_at = e.now();
}

void AdvanceSnapshotting(Engine& e) {
  StartPulls(e);
  StartTrials(e);
  if (e.Busy(kOwnSlot)) return;
  const bool is_refresh = !e.r().snapshot.name.empty();
  if (e.r().snapshot_done) {
    if (is_refresh) RequireRecheckIfDue(e);
    return EnterAtBoundary(e, is_refresh ? Phase::kRolling : Phase::kPrefetching);
  }
  if (!e.r().cleanup.policies().empty() && !e.r().cleanup.policies_stopped()) {
    e.r().cleanup.StopsPolicies();
    e.WaitFor(kOwnSlot, "snapshot policies to be stopped", std::nullopt, {WaitKind::kCluster});
    e.Do(kOwnSlot, "policies", StopPolicies{e.r().cleanup.policies()});
    return;
  }
  if (e.plan().snapshot.empty()) return EnterAtBoundary(e, Phase::kPrefetching);
  const bool is_repeated = e.r().snapshot.discarded > 0;
  if ((is_refresh || is_repeated) && !e.r().snapshot.started_at) return PrepareRefresh(e);
  // A deletion whose answer was lost must not hit the next snapshot of this name.
  if (is_repeated && AwaitsLostAnswer(e)) return;
  if (!e.r().snapshot.started_at) e.r().snapshot.started_at = e.now();
  if (e.r().snapshot.progress_at == Time{}) e.r().snapshot.progress_at = e.now();
  AwaitSnapshot(e);
  const bool own = !e.plan().own_repository.empty();
  e.Do(kOwnSlot, "snapshot",
       TakeSnapshot{e.plan().SnapshotRepository(), e.r().SnapshotName(),
                    own ? e.plan().spec.snapshot.repository : std::string()});
}

void OnSnapshotSeen(Engine& e, const Outstanding& action, const SnapshotSeen& seen) {
  if (!seen.error.empty()) {
    e.Take(action.id);
    return OnSnapshotError(e, seen);
  }
  e.r().attempts = 0;
  UpdateSnapshot(e, seen.snapshot);
  if (seen.snapshot.state == "IN_PROGRESS" || seen.snapshot.state == "STARTED") {
    if (e.now() - e.r().snapshot.progress_at > e.rules().snapshot_stall) {
      e.Take(action.id);
      BeginRestore(e, Phase::kFailed,
                   "snapshot " + e.r().SnapshotName() + " made no progress for " +
                       FormatDuration(e.rules().snapshot_stall) + kMend);
      return;
    }
    return AwaitSnapshot(e);
  }
  e.Take(action.id);
  e.r().snapshot.ended_at = e.now();
  if (IsWorthRepeating(e, seen)) return DiscardSnapshot(e, seen);
  if (const std::string problem = SnapshotProblem(e, seen); !problem.empty()) {
    return BeginRestore(
        e, Phase::kFailed,
        "snapshot " + e.r().SnapshotName() + " is not a usable backup: " + problem + kMend);
  }
  e.r().snapshot_done = true;
  e.r().snapshot.caveat = DescribeTrial(seen.trial);
  SayDeleted(e, seen.deleted);
  const std::string caveat = e.r().snapshot.caveat.empty() ? "" : "; " + e.r().snapshot.caveat;
  e.Say("snapshot.done", "snapshot " + e.r().SnapshotName() + " SUCCESS" + caveat, kOwnSlot,
        {{"snapshot", e.r().SnapshotName()},
         {"repository", e.plan().SnapshotRepository()},
         {"shards", std::to_string(seen.snapshot.shards_total)}});
}

}  // namespace drover::rollout
