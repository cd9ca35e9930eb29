#include "controller/api/convert/volume_backup.h"

#include <algorithm>

#include "common/rpc/proto_time.h"

namespace drover::api {
namespace {

void WriteBackupContents(const rollout::Rollout& rollout, control::v1::BackupContents* out) {
  for (const auto& [name, section] : rollout.inventory->sections) {
    if (name.starts_with(rollout::kServiceSections)) continue;
    auto& written = (*out->mutable_sections())[name];
    written.mutable_objects()->insert(section.objects.begin(), section.objects.end());
    written.set_error(section.error);
  }
  const auto& documents =
      rollout.inventory->documents.empty() ? rollout.plan->documents : rollout.inventory->documents;
  out->mutable_documents()->insert(documents.begin(), documents.end());
  for (const rollout::RecordedSetting& setting : rollout.cleanup.settings()) {
    auto* written = out->add_settings();
    written->set_name(setting.name);
    if (setting.before) written->set_value(*setting.before);
  }
  for (const std::string& policy : rollout.cleanup.policies()) out->add_policies(policy);
}

}  // namespace

void AddVolumeBackup(const rollout::Rollout& rollout, control::v1::GetRolloutResponse* response) {
  const rollout::Plan& plan = *rollout.plan;
  const rollout::UsableBackups backups = rollout.backups.ForRollback(rollout.members);
  if (!plan.StopsAll() || plan.undo || plan.request.repair || plan.mixed_versions ||
      !rollout.inventory || !backups.taken_at || std::ranges::count(backups.paths, "") > 0)
    return;
  control::v1::VolumeBackup* out = response->mutable_volume_backup();
  out->set_name(backups.name);
  *out->mutable_taken_at() = ToTimestamp(*backups.taken_at);
  out->set_version(plan.from_version);
  out->set_cluster_uuid(plan.ClusterUuid());
  for (const rollout::PlannedMember& member : plan.members) {
    auto* node = out->add_nodes();
    node->mutable_member()->set_name(member.name);
    node->mutable_member()->set_host(member.host);
    node->mutable_member()->set_project(member.project);
    node->mutable_member()->set_service(member.service);
    node->set_data_path(member.data_path);
  }
  WriteBackupContents(rollout, out->mutable_contents());
}

rollout::BackupContents ReadBackupContents(const control::v1::BackupContents& contents) {
  rollout::BackupContents read;
  for (const auto& [name, section] : contents.sections())
    read.inventory.sections[name] = {{section.objects().begin(), section.objects().end()},
                                     section.error()};
  read.inventory.documents = {contents.documents().begin(), contents.documents().end()};
  for (const auto& setting : contents.settings())
    read.settings[setting.name()] =
        setting.has_value() ? std::optional(setting.value()) : std::nullopt;
  read.policies = {contents.policies().begin(), contents.policies().end()};
  read.images = {contents.images().begin(), contents.images().end()};
  read.is_copy = contents.is_copy();
  return read;
}

}  // namespace drover::api
