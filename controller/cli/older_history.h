// What the CLI has to work out itself for a controller that has no UpgradeHistory.
#ifndef DROVER_CONTROLLER_CLI_OLDER_HISTORY_H_
#define DROVER_CONTROLLER_CLI_OLDER_HISTORY_H_

#include <string>

#include "controller/cli/session.h"

namespace drover::cli::older {

// In place of RollBackRolloutRequest.cluster.
grpc::Status FindLastUpgrade(Session& session, const std::string& cluster, std::string& id);

// In place of the RPC. It gives no reasons.
grpc::Status ListExpiredBackups(Session& session, const v1::ListExpiredBackupsRequest& request,
                                v1::ListExpiredBackupsResponse& response);

}  // namespace drover::cli::older

#endif  // DROVER_CONTROLLER_CLI_OLDER_HISTORY_H_
