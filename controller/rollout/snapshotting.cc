// SNAPSHOTTING: the policies of others are stopped and the snapshot is taken, where the plan has
// one. Images are pulled meanwhile: a pull touches neither cluster nor project.
#include <set>

#include "controller/rollout/checks/checks.h"
#include "controller/rollout/engine.h"

namespace drover::rollout {
namespace {

constexpr char kMend[] = ". Nothing was stopped: fix the cause, then start again";

// Why the finished snapshot is no backup; empty where it is one (opensearch.md section 2). What the
// cluster itself does not have any more needs none.
std::string SnapshotProblem(const Engine& e, const SnapshotSeen& seen) {
  const SnapshotView& snapshot = seen.snapshot;
  if (snapshot.state.empty()) {
    return "repository " + e.plan().SnapshotRepository() +
           " does not list it: it was never finished. Check its free space, that every node can "
           "write to it, and the elected cluster manager's log";
  }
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
  return "";
}

// Index management, or a nightly job, deletes old indexes at any time.
void SayDeleted(Engine& e, const std::vector<std::string>& names) {
  if (names.empty()) return;
  e.Say("snapshot.without",
        "deleted since the plan was made, so that no backup is needed: index " + Join(names));
}

void AwaitSnapshot(Engine& e) {
  e.WaitFor(kOwnSlot, "snapshot " + e.plan().snapshot,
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
  progress.bytes_done = seen.bytes_done;
  progress.bytes_total = seen.bytes_total;
}

}  // namespace

void AdvanceSnapshotting(Engine& e) {
  StartPulls(e);
  if (e.Busy(kOwnSlot)) return;
  if (e.r().snapshot_done) return EnterAtBoundary(e, Phase::kPrefetching);
  if (!e.r().cleanup.policies().empty() && !e.r().cleanup.policies_stopped()) {
    e.r().cleanup.StopsPolicies();
    e.WaitFor(kOwnSlot, "snapshot policies to be stopped", std::nullopt, {WaitKind::kCluster});
    e.Do(kOwnSlot, "policies", StopPolicies{e.r().cleanup.policies()});
    return;
  }
  if (e.plan().snapshot.empty()) return EnterAtBoundary(e, Phase::kPrefetching);
  if (!e.r().snapshot.started_at) e.r().snapshot.started_at = e.now();
  if (e.r().snapshot.progress_at == Time{}) e.r().snapshot.progress_at = e.now();
  AwaitSnapshot(e);
  const bool own = !e.plan().own_repository.empty();
  e.Do(kOwnSlot, "snapshot",
       TakeSnapshot{e.plan().SnapshotRepository(), e.plan().snapshot,
                    own ? e.plan().spec.snapshot.repository : std::string()});
}

void OnSnapshotSeen(Engine& e, const Outstanding& action, const SnapshotSeen& seen) {
  if (!seen.error.empty()) {
    e.Take(action.id);
    if (IsNews(e, kOwnSlot, seen.error)) e.Say("snapshot.error", seen.error);
    NoteLostAnswer(e);
    if (++e.r().attempts < kMaxAttempts) return e.RetryLater(kOwnSlot, kRetryDelay);
    return BeginRestore(e, Phase::kFailed,
                        "snapshot " + e.plan().snapshot + ": " + seen.error + kMend);
  }
  e.r().attempts = 0;
  UpdateSnapshot(e, seen.snapshot);
  if (seen.snapshot.state == "IN_PROGRESS" || seen.snapshot.state == "STARTED") {
    if (e.now() - e.r().snapshot.progress_at > e.rules().snapshot_stall) {
      e.Take(action.id);
      BeginRestore(e, Phase::kFailed,
                   "snapshot " + e.plan().snapshot + " made no progress for " +
                       FormatDuration(e.rules().snapshot_stall) + kMend);
      return;
    }
    return AwaitSnapshot(e);
  }
  e.Take(action.id);
  e.r().snapshot.ended_at = e.now();
  if (const std::string problem = SnapshotProblem(e, seen); !problem.empty()) {
    return BeginRestore(
        e, Phase::kFailed,
        "snapshot " + e.plan().snapshot + " is not a usable backup: " + problem + kMend);
  }
  e.r().snapshot_done = true;
  SayDeleted(e, seen.deleted);
  e.Say("snapshot.done", "snapshot " + e.plan().snapshot + " SUCCESS", kOwnSlot,
        {{"snapshot", e.plan().snapshot},
         {"repository", e.plan().SnapshotRepository()},
         {"shards", std::to_string(seen.snapshot.shards_total)}});
}

}  // namespace drover::rollout
