// A rollout's volume backups, as a restore on another host needs them.
#ifndef DROVER_CONTROLLER_API_CONVERT_VOLUME_BACKUP_H_
#define DROVER_CONTROLLER_API_CONVERT_VOLUME_BACKUP_H_

#include "controller/rollout/rollout.h"
#include "drover/control/v1/rollout.pb.h"

namespace drover::api {

// Adds nothing unless every node was backed up in one stop.
void AddVolumeBackup(const rollout::Rollout& rollout, control::v1::GetRolloutResponse* response);

rollout::BackupContents ReadBackupContents(const control::v1::BackupContents& contents);

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_CONVERT_VOLUME_BACKUP_H_
