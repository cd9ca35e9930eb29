// OpenSearch's two rules for a node of an older version (JoinTaskExecutor).
#ifndef DROVER_CONTROLLER_ROLLOUT_RETURNING_JOIN_RULES_H_
#define DROVER_CONTROLLER_ROLLOUT_RETURNING_JOIN_RULES_H_

#include <string>

#include "controller/model/observation.h"
#include "controller/model/version.h"

namespace drover::rollout {

// Why the cluster would not let that version join; empty if it would, or has no nodes.
std::string JoinRefusal(const ClusterObservation& cluster, const Version& version);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_RETURNING_JOIN_RULES_H_
