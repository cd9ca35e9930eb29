// Reads what the next steps depend on: a cluster's history, and its agents' last reports.
#ifndef DROVER_CONTROLLER_API_ROLLOUTS_CURRENT_STEPS_H_
#define DROVER_CONTROLLER_API_ROLLOUTS_CURRENT_STEPS_H_

#include "controller/api/convert/next_steps.h"
#include "controller/jobs/parts.h"

namespace drover::api {

// Replaces `out->next_steps` if the rollout has stopped short of its target, and nothing has
// succeeded it. Asks no host and no cluster. A failed read leaves both outputs as they are.
void UpdateNextSteps(const jobs::Parts& parts, const rollout::Rollout& rollout,
                     control::v1::Rollout* out, ActionList* instead_of_repair = nullptr);

// Whether that depends on the state of its nodes.
bool HasChangingSteps(const rollout::Rollout& rollout);

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_ROLLOUTS_CURRENT_STEPS_H_
