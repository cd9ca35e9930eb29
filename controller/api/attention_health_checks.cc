// The part of AttentionMonitor that schedules the health checks, and records their results.
#include <algorithm>
#include <map>

#include "common/base/log.h"
#include "controller/api/attention_monitor.h"
#include "controller/driver/targets.h"
#include "controller/jobs/file_downgrade.h"
#include "controller/jobs/leftovers.h"
#include "controller/model/watermark.h"

namespace drover::api {
namespace {

constexpr Millis kSchedulerPeriod{1'000};
constexpr size_t kMinChecksPerPeriod = 20;
constexpr Millis kDiskInterval = std::chrono::minutes(5);

// False if the rollout has left no alias or data stream that refuses them.
bool TakesWritesAgain(opensearch::ClusterApi& api, const pb::Rollout& rollout) {
  if (std::ranges::none_of(rollout.problems(), &pb::StackProblem::has_write_target)) return false;
  const auto cluster = api.ObserveForGate();
  if (!cluster.ok()) return false;
  rollout::World world;
  world.cluster = *cluster;
  world.contents = api.ReadContents(/*count=*/false);
  auto section = TakeInventory({}, world).sections[rollout::kWriteSection];
  return section.error.empty() &&
         std::ranges::all_of(rollout.problems(), [&section](const auto& one) {
           return section.objects[one.write_target()].empty();
         });
}

std::optional<attention::FillingDisk> FindFillingDisk(const jobs::Parts& parts,
                                                      opensearch::ClusterApi& api,
                                                      const std::string& name,
                                                      const jobs::Look& seen) {
  const rollout::ClusterObservation cluster =
      api.ObserveDisks().value_or(rollout::ClusterObservation());
  const rollout::Watermark low = rollout::ParseWatermark(cluster.low_disk_watermark);
  std::optional<pb::ListLeftoversResponse> listed;
  std::optional<attention::FillingDisk> found;
  for (const pb::ClusterMember& member : seen.members()) {
    const pb::MemberRef& place = member.member();
    const rollout::NodeView* node = cluster.NodeNamed(place.name());
    if (node == nullptr || !node->disk_used_percent ||
        (*node->disk_used_percent < low.used_percent &&
         static_cast<double>(node->disk_free_bytes) >= low.free_bytes))
      continue;
    if (!listed) jobs::ListLeftovers(parts, name, &listed.emplace()).IgnoreError();
    for (const pb::Leftover& one : listed->leftovers()) {
      const bool is_data =
          one.kind() == pb::LEFTOVER_KIND_COLD_COPY || one.kind() == pb::LEFTOVER_KIND_KEPT_VOLUME;
      if (is_data && !one.temporary() && !one.missing() && one.host() == place.host() &&
          one.service() == place.service() &&
          (!found || one.created_at().seconds() < found->oldest.created_at().seconds()))
        found = {place.display_name().empty() ? place.name() : place.display_name(),
                 *node->disk_used_percent, rollout::FloodStageOf(cluster), one};
    }
  }
  return found;
}

}  // namespace

void AttentionMonitor::RecordHealth(const jobs::ClusterToLookAt& cluster, const jobs::Look& seen) {
  rollout::World world = driver::ReportedWorld(*parts_.agents, cluster.spec, seen.version());
  world.at = parts_.clock->Now();
  const std::string downgrade = jobs::ReadFileDowngrade(*parts_.agents, cluster.spec, world);
  std::unique_lock lock(mutex_);
  if (!Load().ok()) return;
  const auto is_current = [&] {
    const auto known = state_.clusters.find(cluster.spec.name);
    return known != state_.clusters.end() && known->second.file == cluster.file;
  };
  bool changed = false;
  {
    const std::lock_guard changes(changes_mutex_);
    changed = changes_.clusters.contains(cluster.spec.name);
  }
  if (!is_current() && (!ReadClusters().ok() || !is_current())) return;
  attention::Cluster& known = state_.clusters.at(cluster.spec.name);
  if (changed && !ReadRollouts(cluster.spec.name, &known).ok()) return;
  known.file_downgrade = downgrade;
  known.files_ahead = rollout::FindFilesAhead(cluster.spec, world);
  known.sample = attention::NextSample(known, seen, parts_.clock->Now());
  Advise(&known);
  known.dashboards_faults = rollout::FindDashboardsFaults(cluster.spec, world);
  if (!seen.version().empty())
    known.dashboards = rollout::FindDashboardsMismatches(cluster.spec, world);
  if (seen.health().empty() || known.rollouts.empty()) return;
  const pb::Rollout last = known.rollouts.front();
  const bool may_be_empty = !known.filled_at.empty(),
             may_refuse_writes = known.writable_after != last.id();
  const bool reads_disks =
      known.filling_disk || std::chrono::abs(world.at - known.disks_read_at) >= kDiskInterval;
  if (reads_disks) known.disks_read_at = world.at;
  lock.unlock();
  const auto api = parts_.cluster_api(cluster.spec);
  if (!api.ok()) return;
  const std::optional<bool> is_empty = may_be_empty ? (*api)->IsEmpty() : std::nullopt;
  const bool is_writable = may_refuse_writes && TakesWritesAgain(**api, last);
  const auto disk =
      reads_disks ? FindFillingDisk(parts_, **api, cluster.spec.name, seen) : std::nullopt;
  lock.lock();
  if (!is_current()) return;
  attention::Cluster& still = state_.clusters.at(cluster.spec.name);
  still.is_empty = is_empty.value_or(still.is_empty);
  if (reads_disks) still.filling_disk = disk;
  if (is_writable) still.writable_after = last.id();
}

void AttentionMonitor::StartHealthChecks(jobs::ClusterLooks& looks, Millis interval) {
  const std::lock_guard lock(mutex_);
  state_.health_interval = interval;
  timer_.Post([this, &looks] { RunDueChecks(looks); });
}

void AttentionMonitor::RunDueChecks(jobs::ClusterLooks& looks) {
  timer_.Post([this, &looks] { RunDueChecks(looks); }, kSchedulerPeriod);
  std::vector<jobs::ClusterToLookAt> batch;
  std::set<std::string> hosts_of_rollouts;
  {
    const std::lock_guard lock(mutex_);
    std::unique_lock changes(changes_mutex_);
    const Time now = parts_.clock->Now();
    const Millis interval = state_.health_interval;
    if (changes_.affects_health || std::chrono::abs(now - state_.now) >= interval) {
      changes.unlock();
      if (const Status status = Evaluate().status(); !status.ok())
        LogWarning("attention", Message(status));
      changes.lock();
    }
    std::multimap<Time, const attention::Cluster*> due;  // least recently checked first
    for (const auto& [name, cluster] : state_.clusters) {
      if (attention::HasRunningRollout(cluster)) {
        for (const auto& node : cluster.spec.members) hosts_of_rollouts.insert(node.host);
      }
      if (checking_.contains(name) || !attention::HealthCheckIsDue(cluster, interval, now))
        continue;
      due.emplace(cluster.sample ? cluster.sample->at : Time(), &cluster);
    }
    // Spreads the checks of a large fleet over the interval.
    const auto periods = static_cast<size_t>(std::max<int64_t>(1, interval / kSchedulerPeriod));
    const size_t limit = kMinChecksPerPeriod + state_.clusters.size() / periods;
    for (const auto& [at, cluster] : due) {
      if (batch.size() == limit) break;
      checking_.insert(cluster->spec.name);
      batch.push_back({cluster->file, cluster->spec});
    }
  }
  silent_hosts_.Watch(*parts_.agents, std::move(hosts_of_rollouts), parts_.clock->Now());
  for (const jobs::ClusterToLookAt& cluster : batch) {
    looks.Then(cluster, jobs::Depth::kHealth, [this, name = cluster.spec.name](const jobs::Look&) {
      const std::lock_guard lock(changes_mutex_);
      checking_.erase(name);
    });
  }
}

}  // namespace drover::api
