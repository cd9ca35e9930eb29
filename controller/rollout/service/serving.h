// Members of a service (Plan::OfService): no cluster says whether they are there, their hosts and
// their own address do. Not for other rooms.
#ifndef DROVER_CONTROLLER_ROLLOUT_SERVICE_SERVING_H_
#define DROVER_CONTROLLER_ROLLOUT_SERVICE_SERVING_H_

#include "controller/rollout/engine.h"

namespace drover::rollout {

// RESTORING: members that were started again have to serve.
void AwaitServingAgain(Engine& e);
void OnServingAgain(Engine& e, int i, const ContainerSeen& seen);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_SERVICE_SERVING_H_
