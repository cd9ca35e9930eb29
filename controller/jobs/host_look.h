// A host as it is now, and not as its last report had it.
#ifndef DROVER_CONTROLLER_JOBS_HOST_LOOK_H_
#define DROVER_CONTROLLER_JOBS_HOST_LOOK_H_

#include "common/base/time.h"
#include "controller/fleet/agents.h"
#include "controller/fleet/fleet_admin.h"

namespace drover::jobs {

// Reports come at changes and every half minute, and a project whose folder is gone makes no change
// that is told. Asks for each project afresh: one that is gone goes, one that does not answer
// within `limit` stays as it was. Blocks meanwhile; a host that is not connected is left as it is.
// False if its agent has answered no question.
bool LookAfresh(fleet::Agents& agents, Millis limit, rollout::HostView* host);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_HOST_LOOK_H_
