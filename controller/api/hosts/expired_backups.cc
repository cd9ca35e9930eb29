#include "controller/api/hosts/expired_backups.h"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "controller/api/convert/convert.h"
#include "controller/driver/find_rollout.h"
#include "controller/jobs/leftovers.h"
#include "controller/model/watermark.h"
#include "controller/rollout/checks/mounts.h"
#include "controller/rollout/planning/health/cluster_health.h"
#include "controller/rollout/rollback/backup_retention.h"

namespace drover::api {

namespace pb = drover::control::v1;

namespace {

// The data disks that also hold the repository of the plan's snapshot.
std::vector<rollout::BackupDisk> DisksOfSnapshot(const rollout::Plan& plan,
                                                 const rollout::ClusterSpec& spec,
                                                 const rollout::World& world) {
  const auto location = plan.repository.settings.find("location");
  if (plan.repository.type != "fs" || location == plan.repository.settings.end()) return {};
  std::vector<rollout::BackupDisk> disks;
  for (const rollout::Match& match : rollout::MatchMembers(spec, world)) {
    if (match.node == nullptr || match.service == nullptr) continue;
    const rollout::NodeView& node = *match.node;
    const auto& container = match.service->container;
    if (!container || !node.disk_used_percent) continue;
    std::string path = location->second;
    if (!path.starts_with('/') && !node.repo_paths.empty())
      path.insert(0, node.repo_paths.front() + "/");
    const rollout::MountView* snapshots = rollout::MountOf(*container, path);
    const rollout::MountView* data = rollout::MountOf(*container, rollout::DataPaths(node).front());
    if (snapshots == nullptr || data == nullptr || data->device == 0 ||
        data->device != snapshots->device)
      continue;
    // The size of a disk without a free byte is unknown, and does not matter.
    const double free_share = 1 - (*node.disk_used_percent / 100);
    const double total =
        free_share > 0 ? static_cast<double>(node.disk_free_bytes) / free_share : 1;
    disks.push_back({match.spec->host, static_cast<uint64_t>(total), node.disk_free_bytes});
  }
  return disks;
}

rollout::StoredBackup ToStoredBackup(const pb::Leftover& one,
                                     const std::vector<fleet::Leftover>& on_host) {
  using enum rollout::StoredBackup::Type;
  if (one.pulled()) return {.type = kPulledImage, .image = one.path()};
  rollout::StoredBackup backup{
      .type = one.kind() == pb::LEFTOVER_KIND_SNAPSHOT ? kSnapshot : kVolume,
      .rollout = one.rollout(),
      .created_at = FromUnixMillis(one.created_at().seconds() * 1000),
      .bytes = one.bytes()};
  const auto details = std::ranges::find_if(on_host, [&one](const fleet::Leftover& other) {
    return other.disk_total_bytes > 0 && other.name == one.name() &&
           other.project == one.project() && other.service == one.service();
  });
  if (details == on_host.end()) return backup;
  backup.shared_bytes = details->shared_bytes;
  backup.disks = {{one.host(), details->disk_total_bytes, details->disk_free_bytes}};
  return backup;
}

Status AddClusterState(const jobs::Parts& parts, const rollout::UpgradeHistory& history,
                       rollout::StoredBackups* stored) {
  if (stored->items.empty() || history.rollouts().empty()) return OkStatus();
  const rollout::Plan& newest = *history.rollouts().front().plan;
  DROVER_ASSIGN_OR_RETURN(const rollout::World world, parts.coordinator->Observe(newest.spec.name));
  const rollout::ClusterSpec spec =
      parts.coordinator->AppliedFile(newest.spec.name).value_or(newest.spec);
  stored->serving =
      spec.service ? world.cluster_error.empty()
                   : rollout::JudgeCluster(spec, world).state == rollout::ClusterState::kServing;
  stored->uuid = world.cluster.cluster_uuid;
  stored->high_watermark = rollout::HighWatermarkOf(world.cluster);
  stored->flood_stage = rollout::FloodStageOf(world.cluster);
  for (rollout::StoredBackup& backup : stored->items) {
    const rollout::Rollout* owner = history.Find(backup.rollout);
    if (owner != nullptr && backup.type == rollout::StoredBackup::Type::kSnapshot)
      backup.disks = DisksOfSnapshot(*owner->plan, spec, world);
  }
  return OkStatus();
}

// Whether a backup that could not be listed may have expired.
bool MayHideExpired(const rollout::UpgradeHistory& history, const rollout::RetentionRules& rules,
                    Time now) {
  rollout::StoredBackups possible{.now = now, .serving = true};
  for (const rollout::Rollout& one : history.rollouts())
    possible.items.push_back({.rollout = one.id.str(), .created_at = one.created_at});
  return std::ranges::any_of(history.JudgeBackups(possible, rules),
                             &rollout::BackupVerdict::expired);
}

}  // namespace

Status FindExpiredBackups(const jobs::Parts& parts, const pb::ListExpiredBackupsRequest& request,
                          pb::ListExpiredBackupsResponse* response) {
  if (request.cluster().empty()) return InvalidArgument("the cluster's name is missing");
  rollout::RetentionRules rules{.keep = request.keep(),
                                .below_watermark = request.below_watermark(),
                                .backup_only = request.backup_only()};
  if (request.has_max_age()) rules.max_age = ToMillis(request.max_age());
  if (rules.keep == 0 && !rules.max_age) return InvalidArgument("keep: expected at least 1");
  if (rules.max_age && *rules.max_age <= Millis(0))
    return InvalidArgument("max_age: expected more than 0s");
  pb::ListLeftoversResponse listed;
  jobs::HostLeftovers by_host;
  DROVER_RETURN_IF_ERROR(jobs::ListLeftovers(parts, request.cluster(), &listed, &by_host));
  DROVER_ASSIGN_OR_RETURN(const auto history,
                          driver::LoadHistory(*parts.rollouts, request.cluster()));
  rollout::StoredBackups stored{.complete = listed.unseen().empty(), .now = parts.clock->Now()};
  std::vector<const pb::Leftover*> backups;
  for (const pb::Leftover& one : listed.leftovers()) {
    if (one.kind() != pb::LEFTOVER_KIND_SNAPSHOT && one.kind() != pb::LEFTOVER_KIND_COLD_COPY &&
        !one.pulled())
      continue;
    backups.push_back(&one);
    stored.items.push_back(ToStoredBackup(one, by_host[one.host()]));
  }
  DROVER_RETURN_IF_ERROR(AddClusterState(parts, history, &stored));
  const auto verdicts = history.JudgeBackups(stored, rules);
  for (size_t i = 0; i < backups.size(); ++i) {
    pb::JudgedBackup* judged = verdicts[i].expired ? response->add_expired() : response->add_kept();
    *judged->mutable_backup() = *backups[i];
    judged->set_reason(verdicts[i].reason);
  }
  if (!stored.complete && MayHideExpired(history, rules, stored.now))
    *response->mutable_unseen() = listed.unseen();
  return OkStatus();
}

}  // namespace drover::api
