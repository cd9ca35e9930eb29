// Follows a cluster whose rollout turns its security on or off, or restores its users.
#ifndef DROVER_CONTROLLER_CLI_LOCAL_ACCESS_CHANGE_H_
#define DROVER_CONTROLLER_CLI_LOCAL_ACCESS_CHANGE_H_

#include "controller/cli/session.h"
#include "drover/control/v1/rollout.pb.h"

namespace drover::cli::local {

// Whether this command can get the login for lack of which the rollout was refused.
bool CanSupplyLogin(Session& session, const v1::Rollout& rollout);

// Whether the cluster of an open rollout refuses its login now.
bool RefusesLogin(Session& session, const v1::Rollout& rollout);

// Gets another login for the command's cluster.
Status SupplyLogin(Session& session);

// After a rollout that has succeeded.
void FollowSecurityChange(Session& session, const v1::Rollout& rollout);

}  // namespace drover::cli::local

#endif  // DROVER_CONTROLLER_CLI_LOCAL_ACCESS_CHANGE_H_
