// Applies the verdicts of UpgradeHistory to the backups that hosts and repositories have.
#ifndef DROVER_CONTROLLER_API_HOSTS_EXPIRED_BACKUPS_H_
#define DROVER_CONTROLLER_API_HOSTS_EXPIRED_BACKUPS_H_

#include "controller/jobs/parts.h"
#include "drover/control/v1/fleet.pb.h"

namespace drover::api {

Status FindExpiredBackups(const jobs::Parts& parts,
                          const control::v1::ListExpiredBackupsRequest& request,
                          control::v1::ListExpiredBackupsResponse* response);

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_HOSTS_EXPIRED_BACKUPS_H_
