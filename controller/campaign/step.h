// From a campaign and an event to the next state and what to do.
#ifndef DROVER_CONTROLLER_CAMPAIGN_STEP_H_
#define DROVER_CONTROLLER_CAMPAIGN_STEP_H_

#include <vector>

#include "common/base/status.h"
#include "controller/campaign/event.h"

namespace drover::campaign {

struct Transition {
  Campaign next;
  std::vector<Action> actions;  // to be performed only after `next` is durable
  std::vector<rollout::Record> records;
};

// Pure: no clock, no I/O, no randomness; the same input gives the same output.
Transition Step(const Campaign& campaign, const Event& event);

// FAILED_PRECONDITION where the request makes no sense now, and says what would; INVALID_ARGUMENT
// for a cluster that is not in the campaign.
Status CanAsk(const Campaign& campaign, const Asked& asked);

// Whether `asked` approves the paused rollout of `cluster`. The driver passes such an approval on
// at once: if it were stored and repeated, it could answer a later question.
bool ApprovesRollout(const Campaign& campaign, const Asked& asked, const ClusterState& cluster);

}  // namespace drover::campaign

#endif  // DROVER_CONTROLLER_CAMPAIGN_STEP_H_
