#include "controller/fleet/convert_volumes.h"

#include "controller/model/node_files.h"
#include "controller/model/watermark.h"

namespace drover::fleet {

void Fill(const rollout::CopyVolume& verb, agent::v1::Verb* out) {
  out->mutable_copy_volume()->set_service(verb.service);
  out->mutable_copy_volume()->set_path(verb.path);
  out->mutable_copy_volume()->set_name(verb.name);
  out->mutable_copy_volume()->set_purpose(static_cast<agent::v1::CopyPurpose>(verb.purpose));
  out->mutable_copy_volume()->set_or_configured(verb.or_configured);
  for (const char* files : rollout::kWriteOnceFiles)
    out->mutable_copy_volume()->add_write_once(files);
  out->mutable_copy_volume()->add_omitted(rollout::kSnapshotCache);
  out->mutable_copy_volume()->set_checksum_marker(std::string(rollout::kLuceneFooter));
  if (verb.watermark.empty()) return;
  const rollout::Watermark limit = rollout::ParseWatermark(verb.watermark);
  out->mutable_copy_volume()->set_max_used_percent(limit.used_percent);
  out->mutable_copy_volume()->set_min_free_bytes(static_cast<uint64_t>(limit.free_bytes));
}

void Fill(const rollout::ReleaseBackup& verb, agent::v1::Verb* out) {
  out->mutable_release_backup()->set_service(verb.service);
  out->mutable_release_backup()->set_name(verb.name);
}

void Fill(const rollout::RestoreVolume& verb, agent::v1::Verb* out) {
  out->mutable_restore_volume()->set_service(verb.service);
  out->mutable_restore_volume()->set_path(verb.path);
  out->mutable_restore_volume()->set_name(verb.name);
  out->mutable_restore_volume()->set_aside(verb.aside);
  for (const std::string& shard : verb.shards) out->mutable_restore_volume()->add_shards(shard);
}

void Fill(const rollout::SetAsideVolume& verb, agent::v1::Verb* out) {
  out->mutable_set_aside_volume()->set_service(verb.service);
  out->mutable_set_aside_volume()->set_path(verb.path);
  out->mutable_set_aside_volume()->set_name(verb.name);
}

}  // namespace drover::fleet
