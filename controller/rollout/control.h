// What an operator may ask of a rollout in which state.
#ifndef DROVER_CONTROLLER_ROLLOUT_CONTROL_H_
#define DROVER_CONTROLLER_ROLLOUT_CONTROL_H_

#include "common/base/status.h"
#include "controller/rollout/event.h"
#include "controller/rollout/rollout.h"

namespace drover::rollout {

// FAILED_PRECONDITION where the request makes no sense now; says what would.
Status CanAsk(const Rollout& rollout, Request request);
// The same with what the request names: INVALID_ARGUMENT for a member to skip that is none,
// FAILED_PRECONDITION for one that is not in the present batch.
Status CanAsk(const Rollout& rollout, const Asked& asked);

// Whether the start of a plan with this request ends the open rollout.
bool Ends(const PlanRequest& request, const Rollout& open);

// Whether it puts back what it changed, to pause then.
bool IsPausing(const Rollout& rollout);

// Whether a full stop stands between two versions, or on empty volumes: it goes on, or back, and is
// not left like that.
bool MustGoOnOrBack(const Rollout& rollout);

// Whether a stop of a member was ever ordered.
bool HasStopped(const Rollout& rollout);

// Whether the rollout is open, and the agent of that node is not connected.
bool LacksAgent(const Rollout& rollout, const PlannedMember& node);

std::string Name(Request request);  // "pause"

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_CONTROL_H_
