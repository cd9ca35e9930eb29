// Converts the operations on volumes and their backups.
#ifndef DROVER_CONTROLLER_FLEET_CONVERT_VOLUMES_H_
#define DROVER_CONTROLLER_FLEET_CONVERT_VOLUMES_H_

#include "controller/model/operation.h"
#include "drover/agent/v1/operation.pb.h"

namespace drover::fleet {

void Fill(const rollout::CopyVolume& verb, agent::v1::Verb* out);
void Fill(const rollout::ReleaseBackup& verb, agent::v1::Verb* out);
void Fill(const rollout::RestoreVolume& verb, agent::v1::Verb* out);
void Fill(const rollout::SetAsideVolume& verb, agent::v1::Verb* out);

}  // namespace drover::fleet

#endif  // DROVER_CONTROLLER_FLEET_CONVERT_VOLUMES_H_
