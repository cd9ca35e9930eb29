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

// True if it has sent a request for that. A pause ends the hold, as it restores every setting.
bool ChangesWriteHold(Engine& e, bool has_just_held) {
  const bool lacks_data = e.r().refill.restored_groups < Groups(e);
  Settings wanted = WriteHold(e.plan().Target());
  bool is_as_wanted = true;
  for (auto& [name, value] : wanted) {
    if (lacks_data) e.r().cleanup.Record({name, std::nullopt, std::nullopt});
    if (!lacks_data) value.reset();
    const RecordedSetting* setting = e.r().cleanup.Find(name);
    is_as_wanted = is_as_wanted && (setting == nullptr ||
                                    (setting->changed == lacks_data && setting->now == value));
  }
  // After a refusal, the hold and the restore take turns: a restart may have ended the hold, and a
  // cluster that refuses it still gets its data.
  const bool repeats = lacks_data && e.r().attempts % 2 == 1 && !has_just_held;
  if (is_as_wanted && !repeats) return false;
  AwaitRestoreRequest(e, lacks_data ? "the new cluster to hold writes back"
                                    : "the new cluster to accept new indexes again");
  PutRecorded(e, lacks_data ? "hold-writes" : "release-writes", wanted);
  return true;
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

// A primary that the cluster has given up; it does not come by itself.
const ShardView* FindGivenUp(const ClusterObservation& cluster) {
  const auto found =
      std::find_if(cluster.shards.begin(), cluster.shards.end(), [](const ShardView& shard) {
        return shard.primary && shard.state == ShardState::kUnassigned &&
               shard.allocation_status == "deciders_no";
      });
  return found == cluster.shards.end() ? nullptr : &*found;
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
         rollout.refill.restored_groups <= std::ssize(undo->restore);
}

std::string DescribeSavedWritesLeft(const Rollout& rollout, const ClusterObservation* cluster) {
  const Plan& plan = *rollout.plan;
  if (!plan.undo || plan.undo->tier != 3 || !rollout.refill.repository_registered ||
      rollout.finishing.metadata_restored)
    return "";
  const std::string index = SavedWritesIndex(plan.snapshot);
  if (cluster != nullptr && std::ranges::count(cluster->indices, index, &IndexView::name) == 0)
    return "";
  return "what clients wrote before the restore is only in the index " + index +
         (cluster == nullptr ? ", if that exists" : "");
}

bool AdvanceFreshCluster(Engine& e, bool has_just_held) {
  if (!NeedsData(e)) return false;
  if (ChangesWriteHold(e, has_just_held)) return true;
  if (!e.r().refill.repository_registered) {
    Register(e, RepositoriesOf(e.plan()).front());
    return true;
  }
  if (e.r().refill.restored_groups >= Groups(e)) return false;
  const bool is_last = e.r().refill.restored_groups + 1 == Groups(e);
  AwaitRestoreRequest(e, "indexes to be restored from " + e.plan().snapshot + ", " +
                             TextOf(e, e.r().refill.restored_groups) +
                             (is_last ? ", and up to 2 min for writes that it has delayed" : ""));
  e.Do(kOwnSlot, "restore", OrderOf(e, e.r().refill.restored_groups));
  return true;
}

void OnFreshClusterCall(Engine& e, const Action& action) {
  // The attempts of a refused restore go on.
  if (std::holds_alternative<PutSettings>(action)) {
    if (LacksSnapshotData(e.r())) AdvanceFreshCluster(e, /*has_just_held=*/true);
    return;
  }
  e.r().attempts = 0;
  if (const auto* order = std::get_if<RegisterRepository>(&action)) {
    return OnRegistered(e, order->name);
  }
  e.Say("snapshot.restoring", "restore requested from " + e.plan().snapshot + ", " +
                                  TextOf(e, e.r().refill.restored_groups));
  ++e.r().refill.restored_groups;
  AwaitPrimaries(e);
}

void OnFreshClusterHealth(Engine& e, const HealthSeen& seen) {
  const bool started = seen.error.empty() && !seen.health.timed_out && seen.health.status != "red";
  if (started) return e.r().progress_at.reset();
  const std::string mark = seen.error.empty() ? std::to_string(seen.health.active_primary_shards) +
                                                    "/" + std::to_string(seen.health.initializing)
                                              : seen.error;
  if (e.Stalled(mark, e.rules().recover_stall)) {
    e.r().resume_phase = Phase::kRolling;
    return Pause(e, "the primaries being restored from " + e.plan().snapshot +
                        " made no progress for " + FormatDuration(e.rules().recover_stall) +
                        "; the cluster is " + seen.health.status + seen.error);
  }
  if (!seen.error.empty() || seen.health.status != "red") return AwaitPrimaries(e);
  // One that is given up would be waited for in vain.
  e.Do(kOwnSlot, "restoring", ObserveWorld::ForUnassignedShards());
}

bool OnFreshClusterObserved(Engine& e, const World& world) {
  const std::vector<int> batch = e.Batch();
  const bool fills = NeedsData(e) && std::any_of(batch.begin(), batch.end(), [&e](int i) {
                       return e.member(i).step == MemberStep::kThaw;
                     });
  if (!fills) return false;
  const ShardView* lost = FindGivenUp(world.cluster);
  if (lost == nullptr) {
    AwaitPrimaries(e);
    return true;
  }
  const auto& [why, index, primary] = world.cluster.explanation;
  const bool explained = primary && index == lost->index;
  e.r().resume_phase = Phase::kRolling;
  Pause(e,
        "the cluster gave up restoring " +
            (explained ? why
                       : "shard " + std::to_string(lost->shard) + " of " + lost->index +
                             ": the snapshot may be damaged, or no node may hold the shard") +
            ". To return to the data from before the rollback: " + printed::Revert(e.r().id.str()) +
            ". To continue without index " + lost->index + ", delete it and resume");
  return true;
}

}  // namespace drover::rollout
