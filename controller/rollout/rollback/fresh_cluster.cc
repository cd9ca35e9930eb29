// A cluster that began on empty volumes gets its data back from the snapshot (opensearch.md M4,
// tier 3): the repository is registered to be read only, and those that searchable snapshots live
// in, as the snapshot holds none of their data. Then the indexes come back group by group, the
// cluster's own first, and at last whatever else the snapshot has: the plan may have been made
// while nobody could say what that is.
#include <algorithm>

#include "common/base/printed_commands.h"
#include "controller/rollout/engine.h"
#include "controller/rollout/planning/snapshots/write_hold.h"
#include "controller/rollout/rollback/rollback.h"
#include "controller/rollout/writes/automatic_revert.h"

namespace drover::rollout {
namespace {

constexpr Millis kRestoreWait{5'000};

bool NeedsData(const Engine& e) { return e.plan().undo && e.plan().undo->tier == 3; }

// Those of the plan, and the rest.
int Groups(const Engine& e) { return static_cast<int>(e.plan().undo->restore.size()) + 1; }

// Group `i`, which counts from 0.
RestoreSnapshot OrderOf(const Engine& e, int i) {
  RestoreSnapshot order{e.plan().repository.name, e.plan().snapshot, {}, i == 0};
  order.rest = i + 1 == Groups(e);
  if (!order.rest) order.indices = e.plan().undo->restore[static_cast<size_t>(i)];
  return order;
}

// "group 1 of 2: 7 indexes".
std::string TextOf(const Engine& e, int i) {
  const RestoreSnapshot order = OrderOf(e, i);
  return "group " + std::to_string(i + 1) + " of " + std::to_string(Groups(e)) + ": " +
         (order.rest ? "what is still missing" : std::to_string(order.indices.size()) + " indexes");
}

// What the new cluster has to know before anything comes back.
std::vector<RegisterRepository> RepositoriesOf(const Plan& plan) {
  std::vector<RepositoryView> all = {plan.repository};
  all.insert(all.end(), plan.repositories_in_use.begin(), plan.repositories_in_use.end());
  std::vector<RegisterRepository> orders;
  for (const RepositoryView& one : all) {
    orders.push_back({one.name, one.type, one.settings});
    // The next upgrade's snapshot goes below the cluster's own one: only where it holds the present
    // way back is it closed.
    const bool writes = one.name == plan.spec.snapshot.repository && !plan.own_repository.empty();
    if (!writes) orders.back().settings["readonly"] = "true";
  }
  return orders;
}

// While a refused request is sent again, the wait keeps naming the refusal.
void AwaitRestoreRequest(Engine& e, const std::string& reason) {
  if (e.r().attempts > 0 && WaitsFor(e.r().wait, WaitKind::kRefusedRequest)) return;
  e.WaitFor(kOwnSlot, reason, std::nullopt, {WaitKind::kRequest});
}

void Register(Engine& e, const RegisterRepository& order) {
  AwaitRestoreRequest(e, "repository " + order.name + " to be registered in the new cluster");
  e.Do(kOwnSlot, "repository", order);
}

// The next one after it; what is outstanding says how far this has come.
void OnRegistered(Engine& e, const std::string& name) {
  e.Say("repository.registered", "repository " + name + " is registered in the new cluster");
  const std::vector<RegisterRepository> all = RepositoriesOf(e.plan());
  auto next = std::find_if(all.begin(), all.end(),
                           [&name](const RegisterRepository& one) { return one.name == name; });
  if (next != all.end() && ++next != all.end()) return Register(e, *next);
  e.r().refill.repository_registered = true;
}

// Time for OpenSearch to notice free disk space, which it reads every 30 seconds.
constexpr Millis kRestoreRetries{45'000};

void EndWaitForPrimaries(Engine& e) {
  e.r().refill.awaits_primaries = false;
  e.r().rolling.observed_at.reset();
  e.r().progress_at.reset();
}

bool PausesIfStalled(Engine& e, const std::string& mark, const std::string& health) {
  if (!e.Stalled(mark, e.rules().recover_stall)) return false;
  e.r().resume_phase = Phase::kRolling;
  Pause(e, "the primaries being restored from " + e.plan().snapshot + " made no progress for " +
               FormatDuration(e.rules().recover_stall) + "; the cluster is " + health);
  return true;
}

void FollowRestore(Engine& e, const World& world) {
  const ClusterObservation& cluster = world.cluster;
  if (!world.cluster_error.empty()) return e.RetryLater(kOwnSlot, kAskRetry);
  if (cluster.health.status == "red") return;
  const auto left = std::ranges::count_if(cluster.shards, [](const ShardView& copy) {
    return copy.primary &&
           (copy.state == ShardState::kUnassigned || copy.state == ShardState::kInitializing);
  });
  if (left == 0) return EndWaitForPrimaries(e);
  const std::string mark = std::to_string(left) + "/" + std::to_string(cluster.recovery.bytes_done);
  if (!PausesIfStalled(e, mark, cluster.health.status)) e.RetryLater(kOwnSlot, kAskRetry);
}

void AwaitPrimaries(Engine& e) {
  e.WaitFor(kOwnSlot, "the primaries being restored from " + e.plan().snapshot, std::nullopt,
            {WaitKind::kPrimaries});
  HealthCondition condition;
  condition.status = "yellow";
  e.Do(kOwnSlot, "restored", AwaitHealth{condition, kRestoreWait, {}});
}

}  // namespace

bool LacksSnapshotData(const Rollout& rollout) {
  const std::optional<Undo>& undo = rollout.plan->undo;
  return undo && undo->tier == 3 && NewImageRan(rollout) &&
         (rollout.refill.restored_groups <= std::ssize(undo->restore) ||
          rollout.refill.awaits_primaries);
}

std::string DescribeSavedWritesLeft(const Rollout& rollout, const ClusterObservation* cluster) {
  const Plan& plan = *rollout.plan;
  if (!plan.undo || plan.undo->tier != 3 || !rollout.refill.repository_registered ||
      rollout.writes.HasClosedStart())
    return "";
  const std::string index = SavedWritesIndex(plan.snapshot);
  if (cluster != nullptr && std::ranges::count(cluster->indices, index, &IndexView::name) == 0)
    return "";
  return "what clients wrote before the restore is only in the index " + index +
         (cluster == nullptr ? ", if that exists" : "");
}

bool AdvanceFreshCluster(Engine& e) {
  if (!NeedsData(e)) return false;
  if (!e.r().refill.repository_registered) {
    Register(e, RepositoriesOf(e.plan()).front());
    return true;
  }
  if (e.r().refill.awaits_primaries) {
    AwaitPrimaries(e);
    return true;
  }
  if (e.r().refill.restored_groups >= Groups(e)) return false;
  AwaitRestoreRequest(e, "indexes to be restored from " + e.plan().snapshot + ", " +
                             TextOf(e, e.r().refill.restored_groups));
  e.Do(kOwnSlot, "restore", OrderOf(e, e.r().refill.restored_groups));
  return true;
}

void OnFreshClusterCall(Engine& e, const Action& action) {
  e.r().attempts = 0;
  if (const auto* order = std::get_if<RegisterRepository>(&action)) {
    return OnRegistered(e, order->name);
  }
  // It has only repeated what had failed.
  if (std::exchange(e.r().refill.awaits_primaries, true)) return;
  e.Say("snapshot.restoring", "restore requested from " + e.plan().snapshot + ", " +
                                  TextOf(e, e.r().refill.restored_groups));
  ++e.r().refill.restored_groups;
}

void OnFreshClusterHealth(Engine& e, const HealthSeen& seen) {
  const bool is_red = seen.error.empty() && seen.health.status == "red";
  const bool is_yellow = seen.error.empty() && !seen.health.timed_out && !is_red;
  // A primary that is being restored counts as yellow, so only the next group need not wait for it.
  if (is_yellow && e.r().refill.restored_groups < Groups(e)) return EndWaitForPrimaries(e);
  const std::string mark = seen.error.empty() ? std::to_string(seen.health.active_primary_shards) +
                                                    "/" + std::to_string(seen.health.initializing)
                                              : seen.error;
  if (!is_yellow && PausesIfStalled(e, mark, seen.health.status + seen.error)) return;
  if (!is_yellow && !is_red) return AwaitPrimaries(e);
  // One that is given up would be waited for in vain.
  e.Do(kOwnSlot, "restoring", ObserveWorld::ForUnassignedShards());
}

bool OnFreshClusterObserved(Engine& e, const World& world) {
  const std::vector<int> batch = e.Batch();
  const bool fills = NeedsData(e) && std::any_of(batch.begin(), batch.end(), [&e](int i) {
                       return e.member(i).step == MemberStep::kThaw;
                     });
  if (!fills || !e.r().refill.awaits_primaries) return false;
  const auto lost = std::ranges::find_if(world.cluster.shards, IsGivenUp);
  if (lost == world.cluster.shards.end()) {
    FollowRestore(e, world);
    return true;
  }
  // The write index of a data stream cannot be deleted, and so not be restored again.
  const std::vector<std::string> failed = FailedIndexes(world.cluster);
  const bool can_repeat =
      std::ranges::none_of(failed, [](const std::string& one) { return one.starts_with(".ds-"); });
  std::optional<Time>& failed_at = e.r().rolling.observed_at;
  if (!failed_at) failed_at = e.now();
  if (can_repeat && e.now() - *failed_at < kRestoreRetries) {
    AwaitRestoreRequest(e, "index " + Join(failed) + " to be restored again");
    e.Do(kOwnSlot, "restore", RestoreSnapshot{e.plan().repository.name, e.plan().snapshot, failed});
    return true;
  }
  const auto& [why, index, primary] = world.cluster.explanation;
  const std::string shard = "shard " + std::to_string(lost->shard) + " of " + lost->index + ": ";
  const std::string cause =
      lost->retries_exhausted && !lost->explanation.empty() ? shard + lost->explanation
      : primary && index == lost->index
          ? why
          : shard + "the snapshot may be damaged, or no node may hold the shard";
  e.r().resume_phase = Phase::kRolling;
  const std::string reason = "the cluster gave up restoring " + cause;
  if (BeginsRevert(e, reason)) return true;
  Pause(e,
        reason +
            (can_repeat ? ""
                        : ". After a fix: " + printed::Rollback(e.plan().spec.name) + " --tier 3") +
            ". To continue without index " + lost->index +
            ", open the nodes with docker compose up -d, delete it and resume");
  return true;
}

}  // namespace drover::rollout
