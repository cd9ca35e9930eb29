// RECOVERED: the shards of a batch that is back in the cluster (opensearch.md M1 step 17).
#include "controller/rollout/phases/recovering.h"

#include <algorithm>
#include <string>

#include "controller/rollout/health/retrying.h"
#include "controller/rollout/planning/gates.h"
#include "controller/rollout/planning/shard_copies.h"
#include "controller/rollout/polling.h"
#include "controller/rollout/repair/repair_steps.h"
#include "controller/rollout/service/serving.h"

namespace drover::rollout {
namespace {

constexpr Millis kRecoveryRetry{1'000};
// A copy whose source or target forgot it, as after a crash, never moves again by itself.
constexpr Millis kHangsAfter{120'000};

std::string RecoveryText(const ClusterObservation& cluster) {
  const HealthView& h = cluster.health;
  const RecoveryView& r = cluster.recovery;
  std::string text = std::to_string(h.unassigned) + " unassigned, " +
                     std::to_string(h.initializing) + " initializing, " +
                     std::to_string(h.relocating) + " relocating";
  if (r.shards == 0) return text;
  constexpr uint64_t kMegabyte = 1'000'000;
  return text + ", " + std::to_string(r.bytes_done / kMegabyte) + " of " +
         std::to_string(r.bytes_total / kMegabyte) + " MB copied";
}

// What moves while shards recover. One huge shard moves by its bytes alone.
std::string RecoveryMark(const ClusterObservation& cluster) {
  const RecoveryView& r = cluster.recovery;
  return RecoveryText(cluster) + "/" + std::to_string(r.bytes_done) + "/" +
         std::to_string(r.files_done) + "/" + std::to_string(r.translog_done);
}

// OpenSearch gives up on a shard after five attempts, so no wait opens a primary that has failed.
// A repair reports such shards in its outcome.
Millis StallLimit(const Engine& e, const ClusterObservation& cluster) {
  constexpr Millis kBetweenAttempts{5'000};
  const HealthView& health = cluster.health;
  const auto has_failed = [&e](const ShardView& copy) {
    return copy.primary && copy.state == ShardState::kUnassigned &&
           copy.unassigned_reason == "ALLOCATION_FAILED" &&
           std::ranges::count(e.plan().homeless,
                              HomelessReplicas{copy.index, copy.shard, kRedShard}) == 0;
  };
  const bool is_final = !e.plan().request.repair && Missing(e, cluster).empty() &&
                        health.initializing + health.in_flight_fetch + health.pending_tasks == 0 &&
                        std::ranges::any_of(cluster.shards, has_failed);
  return is_final ? kBetweenAttempts : e.rules().recover_stall;
}

// How long nothing may move. Longer where the cluster does not say how far its copies are: a large
// one would begin anew for nothing.
Millis PatienceWithCopies(const Engine& e, const ClusterObservation& cluster) {
  const Millis stall = StallLimit(e, cluster);
  const bool untold = cluster.health.initializing > 0 && cluster.recovery.shards == 0;
  return untold ? stall : std::min(kHangsAfter, stall);
}

// The cluster has begun anew, and nothing moves: it explains itself, then the operator is asked.
void OnRecoveryStalled(Engine& e, const ObserveWorld& asked, const ClusterObservation& cluster,
                       const std::string& why) {
  if (!asked.with_explanation) {
    e.Do(kOwnSlot, "explain", ObserveWorld::ForUnassignedShards());
  } else {
    std::string reason =
        "no recovery progress for " + FormatDuration(StallLimit(e, cluster)) + ": " + why;
    if (!cluster.explanation.text.empty())
      reason += "; the cluster says: " + cluster.explanation.text;
    Pause(e, reason);
  }
}

}  // namespace

Time RecoverUntil(const Engine& e) {
  return e.r().progress_at.value_or(e.now()) + e.rules().recover_stall;
}

bool MayRecoverIfAsked(const ClusterObservation& cluster) {
  return std::any_of(cluster.shards.begin(), cluster.shards.end(), [](const ShardView& copy) {
    return copy.state == ShardState::kInitializing || copy.unassigned_reason == "ALLOCATION_FAILED";
  });
}

bool BeginsCopiesAnew(Engine& e, const std::string& mark, const ClusterObservation& cluster) {
  const Millis patience = PatienceWithCopies(e, cluster);
  if (e.r().rolling.rerouted || !e.Stalled(mark, patience)) return false;
  e.r().rolling.rerouted = true;
  e.r().progress_at = e.now();
  e.Say("recovery.retry", "no recovery progress for " + FormatDuration(patience) +
                              "; retrying stuck and failed shard recoveries");
  e.Do(kOwnSlot, "reroute", RetryFailedShards{});
  return true;
}

void ObserveRecoveryIfDue(Engine& e, const std::vector<int>& batch, const HealthSeen& seen) {
  const HealthView& health = seen.health;
  const bool moves = health.initializing + health.relocating + health.in_flight_fetch > 0;
  std::optional<Time>& observed_at = e.r().rolling.observed_at;
  const Time since = observed_at.value_or(e.member(batch.front()).step_since.value_or(Time{}));
  const Millis interval = StateInterval(e.plan());
  // Once nothing moves, the state may show that yellow is all this cluster can be.
  const bool is_due = interval <= kRecoverWait || (!observed_at && !moves) || e.now() < since ||
                      e.now() - since >= interval;
  if (is_due) {
    observed_at = e.now();
    e.Do(kOwnSlot, "recovering", ObserveWorld::ForGate());
  } else if (!seen.error.empty() || !health.timed_out) {
    e.RetryLater(kOwnSlot, kRecoveryRetry);
  }
}

void OnRecovering(Engine& e, const std::vector<int>& batch, const ObserveWorld& asked,
                  const World& world) {
  if (!world.cluster_error.empty()) {
    if (PausesOfSilence(e, world.cluster_error)) return;
    for (int i : batch) {
      e.WaitFor(i, "the cluster: " + world.cluster_error, RecoverUntil(e), {WaitKind::kCluster});
    }
    return e.RetryLater(kOwnSlot, kRecoveryRetry);
  }
  GateVerdict verdict = HasRecovered(world.cluster, e.plan().homeless, Missing(e, world.cluster));
  verdict.holds = verdict.holds || IsRetriedNodeDown(e, world.cluster) ||
                  RepairHasSettled(e, world.cluster, RecoveryMark(world.cluster));
  for (int i : batch) {
    if (NodeOf(e, i, world.cluster.nodes) != nullptr) continue;
    verdict.holds = false;
    verdict.reasons.insert(verdict.reasons.begin(), e.planned(i).name + " left the cluster again");
  }
  if (verdict.holds) {
    for (const std::string& why : verdict.explained) {
      e.Say("recovery.yellow", "the rollout continues although the cluster is " +
                                   world.cluster.health.status + ": " + why);
    }
    return FinishBatch(e, batch);
  }
  // A member that is away for reasons of its own explains most of what does not recover.
  for (int i = 0; i < e.members(); ++i) {
    const std::string& name = e.planned(i).name;
    const bool of_batch = std::find(batch.begin(), batch.end(), i) != batch.end();
    if (of_batch || NodeOf(e, i, world.cluster.nodes) != nullptr) continue;
    verdict.reasons.front() = name + " is not in the cluster; " + verdict.reasons.front();
  }
  const std::string mark = RecoveryMark(world.cluster);
  if (BeginsCopiesAnew(e, mark, world.cluster)) return;
  if (e.Stalled(mark, StallLimit(e, world.cluster))) {
    return OnRecoveryStalled(e, asked, world.cluster, verdict.reasons.front());
  }
  for (int i : batch) {
    e.WaitFor(i, RecoveryText(world.cluster) + ": " + verdict.reasons.front(), RecoverUntil(e),
              {WaitKind::kGreen});
  }
}

}  // namespace drover::rollout
