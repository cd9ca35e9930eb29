#include "controller/driver/retention.h"

#include <tuple>

#include <algorithm>
#include <thread>

#include "common/base/log.h"
#include "controller/rollout/rollback/upgrade_history.h"

namespace drover::driver {
namespace {

constexpr Millis kSweepInterval{3'600'000};
// Running rollouts share the database, so deletions are short transactions with gaps.
constexpr size_t kRemovalBatch = 20;
constexpr Millis kRemovalGap{5};

// A rollout that was closed can be the only record of what must be restored by hand.
bool HasPendingCleanup(const rollout::Rollout& rollout) {
  const rollout::PendingCleanup& cleanup = rollout.cleanup;
  return !cleanup.SettingsToRestore().empty() || cleanup.policies_stopped() ||
         cleanup.HasExclusions();
}

}  // namespace

void Retention::Start(Millis delay) {
  const auto sweep = [this] {
    if (const Status status = Sweep(); !status.ok()) {
      LogWarning("retention", "cannot delete expired history: " + Message(status));
    }
    Start(kSweepInterval);
  };
  thread_.Post(sweep, delay);
}

Status Retention::Sweep() {
  const Time now = clock_.Now();
  DROVER_ASSIGN_OR_RETURN(const std::set<std::string> needed, SweepCampaigns(now));
  DROVER_ASSIGN_OR_RETURN(const auto plans,
                          rollouts_.FindEntries({.kind = store::EntryKind::kUnstartedPlan,
                                                 .older_than = now - policy_.plans}));
  std::vector<std::string> expired;
  for (const store::Entry& plan : plans) {
    if (!needed.contains(plan.id)) expired.push_back(plan.id);
  }
  DROVER_RETURN_IF_ERROR(Remove(store::EntryKind::kUnstartedPlan, expired, "plans"));
  return policy_.rollouts ? SweepRollouts(now - *policy_.rollouts, needed) : OkStatus();
}

StatusOr<std::set<std::string>> Retention::SweepCampaigns(Time now) {
  store::EntryQuery query{.kind = store::EntryKind::kCampaign};
  if (!policy_.rollouts) query.open = true;
  DROVER_ASSIGN_OR_RETURN(const auto entries, rollouts_.FindEntries(query));
  std::set<std::string> needed;
  // Only a newer finished campaign of the same kind supersedes an incomplete one.
  std::set<std::tuple<std::string, rollout::Kind, campaign::Phase>> seen_clusters;
  std::vector<std::string> expired;
  for (const store::Entry& entry : entries) {
    DROVER_ASSIGN_OR_RETURN(const auto campaign, campaigns_.LoadCampaign(entry.id));
    bool keep = entry.open || !policy_.rollouts ||
                campaign.ended_at.value_or(now) >= now - *policy_.rollouts;
    for (const auto& cluster : campaign.clusters) {
      if (seen_clusters.emplace(cluster.name, campaign.wanted.kind, campaign.phase).second)
        keep = true;
    }
    if (!keep) {
      expired.push_back(entry.id);
      continue;
    }
    for (const auto& cluster : campaign.clusters) needed.insert(cluster.plan);
  }
  DROVER_RETURN_IF_ERROR(Remove(store::EntryKind::kCampaign, expired, "campaigns"));
  return needed;
}

Status Retention::SweepRollouts(Time cutoff, std::set<std::string> needed) {
  DROVER_ASSIGN_OR_RETURN(const auto old,
                          rollouts_.FindEntries({.open = false, .older_than = cutoff}));
  DROVER_ASSIGN_OR_RETURN(const auto newest, rollouts_.FindEntries({.newest_per_cluster = true}));
  for (const store::Entry& entry : newest) needed.insert(entry.id);
  std::vector<std::string> expired;
  for (const store::Entry& entry : old) {
    if (stopping_ || needed.contains(entry.id)) continue;
    DROVER_ASSIGN_OR_RETURN(const auto rollout, rollouts_.LoadRollout(RolloutId(entry.id)));
    if (!rollout::IsNeededForRollback(rollout) && !HasPendingCleanup(rollout))
      expired.push_back(entry.id);
  }
  return Remove(store::EntryKind::kRollout, expired, "rollouts");
}

Status Retention::Remove(store::EntryKind kind, const std::vector<std::string>& ids,
                         const std::string& what) {
  size_t total = 0;
  for (auto next = ids.begin(); next != ids.end() && !stopping_;) {
    std::vector<std::string> batch;
    while (next != ids.end() && batch.size() < kRemovalBatch) batch.push_back(*next++);
    DROVER_ASSIGN_OR_RETURN(const size_t removed, rollouts_.RemoveEntries(kind, batch));
    total += removed;
    std::this_thread::sleep_for(kRemovalGap);
  }
  if (total > 0) LogInfo("retention", "deleted expired " + what + ": " + std::to_string(total));
  return OkStatus();
}

}  // namespace drover::driver
