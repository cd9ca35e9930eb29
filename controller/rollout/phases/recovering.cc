// RECOVERED: the shards of a batch that is back in the cluster (opensearch.md M1 step 17).
#include "controller/rollout/phases/recovering.h"

#include <algorithm>
#include <set>
#include <string>

#include "common/base/words.h"
#include "controller/rollout/health/retrying.h"
#include "controller/rollout/health/watching.h"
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
constexpr Millis kExplainAfter{20'000};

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

bool IsRecovering(const Engine& e) {
  return std::ranges::all_of(e.Batch(),
                             [&e](int i) { return e.member(i).step == MemberStep::kRecovered; });
}

// Then no shard has a node to wait for.
bool HasAllNodes(const Engine& e, const ClusterObservation& cluster) {
  return std::ssize(cluster.nodes) >= e.r().NodeCount() && Missing(e, cluster).empty();
}

// The unassigned copies that hold up the current batch, primaries first.
std::vector<const ShardView*> AwaitedCopies(const Engine& e, const ClusterObservation& cluster) {
  const auto is_unassigned = [](const ShardView& copy) {
    return copy.state == ShardState::kUnassigned;
  };
  if (std::ranges::none_of(cluster.shards, is_unassigned)) return {};
  std::set<std::string> stopping;
  for (const int i : e.Batch()) {
    if (const NodeView* node = NodeOf(e, i, cluster.nodes)) stopping.insert(node->id);
  }
  const std::vector<NodeView> missing = Missing(e, cluster);
  const Places places{cluster, missing, e.plan().homeless};
  const bool awaits_all = IsRecovering(e);
  std::vector<const ShardView*> awaited;
  const auto add = [&](const std::vector<const ShardView*>& copies, const NoHome& no_home) {
    for (const ShardView* copy : copies) {
      if (no_home.why.empty() && is_unassigned(*copy)) awaited.push_back(copy);
    }
  };
  for (const ShardCopies& shard : CopiesIn(cluster)) {
    const bool blocks_stop =
        shard.IsLost() || shard.StartedWithout(stopping) < shard.StartedWithout({});
    if (IsStillRed(places, shard) || (!awaits_all && !blocks_stop)) continue;
    add(shard.data, WhyNoHome(places, shard));
    if (awaits_all) add(shard.search, WhyNoSearchHome(places, shard));
  }
  std::ranges::stable_partition(awaited, &ShardView::primary);
  return awaited;
}

// Of the first of `copies` that OpenSearch has explained, or else of the first.
std::string DescribeFirst(const std::vector<const ShardView*>& copies) {
  const auto explained = std::ranges::find_if(
      copies, [](const ShardView* copy) { return !copy->explanation.empty(); });
  const ShardView& copy = explained == copies.end() ? *copies.front() : **explained;
  return (copy.primary ? "the primary of shard " : "a replica of shard ") +
         std::to_string(copy.shard) + " of " + copy.index +
         (copy.explanation.empty() ? "" : ": " + copy.explanation);
}

std::string NameRecoveringShard(const ClusterObservation& cluster) {
  const auto copy = std::ranges::find(cluster.shards, ShardState::kInitializing, &ShardView::state);
  if (copy == cluster.shards.end()) return "";
  return "; shard " + std::to_string(copy->shard) + " of " + copy->index + " is still recovering";
}

// No wait brings back a copy that OpenSearch has given up. It gets one more round, and then the
// rollout pauses. A repair reports such shards in its outcome.
bool RetriesOrPauses(Engine& e, const ClusterObservation& cluster) {
  if (e.plan().request.repair ||
      std::ranges::none_of(cluster.shards, &ShardView::retries_exhausted) ||
      !HasAllNodes(e, cluster))
    return false;
  std::vector<const ShardView*> failed = AwaitedCopies(e, cluster);
  std::erase_if(failed, [](const ShardView* copy) { return !copy->retries_exhausted; });
  if (failed.empty()) return false;
  std::set<std::string> indexes;
  for (const ShardView* copy : failed) indexes.insert(copy->index);
  std::string text = "OpenSearch cannot open " + DescribeFirst(failed);
  if (indexes.size() > 1)
    text += ". Shards of " + NearestInWords({indexes.begin(), indexes.end()}, "") + " have failed";
  if (e.r().rolling.rerouted) {
    Pause(e, text +
                 ". Fix the cause and resume, which retries the failed shards. If the fix replaces "
                 "a mounted file, first restart that node's container");
    return true;
  }
  e.r().rolling.rerouted = true;
  e.r().progress_at = e.now();
  e.Say("recovery.retry", text + "; retrying the failed shards");
  e.Do(kOwnSlot, "reroute", RetryFailedShards{.only_unassigned = true});
  return true;
}

// OpenSearch delays replicas for a node that has left, also if that has come back without its data
// or under another ID. While shards move, the delayed ones may only be waiting for their turn.
void EndDelay(Engine& e, const ClusterObservation& cluster) {
  const HealthView& health = cluster.health;
  if (health.delayed_unassigned > 0 && health.initializing + health.in_flight_fetch == 0 &&
      HasAllNodes(e, cluster) && !AwaitedCopies(e, cluster).empty())
    e.Do(kOwnSlot, "reroute", RetryFailedShards{.only_unassigned = true});
}

// In an idle cluster with all its nodes, no wait opens a primary whose data is damaged or gone.
Millis StallLimit(const Engine& e, const ClusterObservation& cluster) {
  constexpr Millis kBetweenAttempts{5'000};
  const HealthView& health = cluster.health;
  const auto has_failed = [](const ShardView* copy) {
    return copy->primary && (copy->unassigned_reason == "ALLOCATION_FAILED" ||
                             copy->allocation_status == "no_valid_shard_copy");
  };
  const bool is_final = !e.plan().request.repair && HasAllNodes(e, cluster) &&
                        health.initializing + health.in_flight_fetch + health.pending_tasks == 0 &&
                        std::ranges::any_of(AwaitedCopies(e, cluster), has_failed);
  return is_final ? kBetweenAttempts : e.rules().recover_stall;
}

bool HasCopiesToRestart(const ClusterObservation& cluster) {
  return std::ranges::any_of(cluster.shards, [](const ShardView& copy) {
    return copy.state == ShardState::kInitializing || copy.unassigned_reason == "ALLOCATION_FAILED";
  });
}

bool HasJustBegun(const Engine& e, const std::vector<int>& batch) {
  return e.now() - e.member(batch.front()).step_since.value_or(Time{}) < kRecoverWait;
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
  const std::string explanation = ExplainUnassigned(e, cluster);
  if (explanation.empty() && !asked.with_explanation) {
    e.Do(kOwnSlot, "explain", ObserveWorld::ForUnassignedShards());
  } else {
    Pause(e, "no recovery progress for " + FormatDuration(StallLimit(e, cluster)) + ": " + why +
                 explanation);
  }
}

}  // namespace

Time RecoverUntil(const Engine& e) {
  return e.r().progress_at.value_or(e.now()) + e.rules().recover_stall;
}

Millis HealthWaitOfRecovery(const Engine& e, const std::vector<int>& batch) {
  return HasJustBegun(e, batch) ? kRecoveryRetry : kRecoverWait;
}

std::string ExplainUnassigned(const Engine& e, const ClusterObservation& cluster) {
  std::vector<const ShardView*> copies = AwaitedCopies(e, cluster);
  // OpenSearch explains an unassigned copy of its own choice, such as a spare replica.
  const std::string& chosen = cluster.explanation.index;
  const bool is_unrelated =
      !chosen.empty() && std::ranges::count(copies, chosen, &ShardView::index) == 0;
  std::erase_if(copies, [](const ShardView* copy) { return copy->explanation.empty(); });
  if (!copies.empty()) return "; the cluster says of " + DescribeFirst(copies);
  if (is_unrelated) return NameRecoveringShard(cluster);
  return cluster.explanation.text.empty() ? "" : "; the cluster says: " + cluster.explanation.text;
}

bool MayRecoverIfAsked(const ClusterObservation& cluster) {
  return cluster.health.delayed_unassigned > 0 || HasCopiesToRestart(cluster);
}

bool BeginsCopiesAnew(Engine& e, const std::string& mark, const ClusterObservation& cluster) {
  if (RetriesOrPauses(e, cluster)) return true;
  const Millis patience = PatienceWithCopies(e, cluster);
  const bool may_restart =
      !e.r().rolling.rerouted && (IsRecovering(e) || HasCopiesToRestart(cluster));
  if (!e.Stalled(mark, patience) || !may_restart) {
    if (!e.Stalled(StallLimit(e, cluster))) EndDelay(e, cluster);
    return false;
  }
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
  if (moves && health.timed_out && HasJustBegun(e, batch)) return;
  if (is_due) {
    // Every observation has explanations, unless shards seem to move.
    const bool hangs = moves && health.unassigned > 0 && e.r().progress_at &&
                       since - *e.r().progress_at >= kExplainAfter;
    observed_at = e.now();
    e.Do(kOwnSlot, "recovering",
         hangs ? ObserveWorld::ForUnassignedShards() : ObserveWorld::ForGate());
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
    verdict.reasons.insert(verdict.reasons.begin(), e.planned(i).name + " left the cluster again" +
                                                        HowToStart(e.planned(i), world.reports));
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
    verdict.reasons.front() = name + " is not in the cluster" +
                              HowToStart(e.planned(i), world.reports) + "; " +
                              verdict.reasons.front();
  }
  const std::string mark = RecoveryMark(world.cluster);
  if (BeginsCopiesAnew(e, mark, world.cluster)) return;
  if (e.Stalled(mark, StallLimit(e, world.cluster))) {
    return OnRecoveryStalled(e, asked, world.cluster, verdict.reasons.front());
  }
  const std::string reason = RecoveryText(world.cluster) + ": " + verdict.reasons.front() +
                             ExplainUnassigned(e, world.cluster);
  for (int i : batch) e.WaitFor(i, reason, RecoverUntil(e), {WaitKind::kGreen});
}

}  // namespace drover::rollout
