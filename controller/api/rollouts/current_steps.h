// Reads what the next steps depend on: a cluster's history, and its agents' last reports.
#ifndef DROVER_CONTROLLER_API_ROLLOUTS_CURRENT_STEPS_H_
#define DROVER_CONTROLLER_API_ROLLOUTS_CURRENT_STEPS_H_

#include "controller/api/convert/next_steps.h"
#include "controller/jobs/parts.h"

namespace drover::api {

// Whether its next steps depend on the state of its nodes.
bool HasChangingSteps(const rollout::Rollout& rollout);

// Replaces `out->next_steps` of such a rollout, unless another has taken its place or a read fails.
// Asks no host and no cluster.
void UpdateNextSteps(const jobs::Parts& parts, const rollout::Rollout& rollout,
                     control::v1::Rollout* out);

// Those of the cluster as a whole; empty if a read fails. `seen_version` may be empty.
ActionList StepsOfCluster(const jobs::Parts& parts, const std::string& cluster,
                          const std::string& seen_version);

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_ROLLOUTS_CURRENT_STEPS_H_
