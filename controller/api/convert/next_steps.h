// The commands that endings, attention items, refusals and the web UI recommend. See
// docs/adr/2027-01-01-the-route-chooses-the-advice.md.
#ifndef DROVER_CONTROLLER_API_CONVERT_NEXT_STEPS_H_
#define DROVER_CONTROLLER_API_CONVERT_NEXT_STEPS_H_

#include <vector>

#include "controller/rollout/route/situation.h"
#include "drover/control/v1/rollout.pb.h"

namespace drover::api {

using ActionList = google::protobuf::RepeatedPtrField<control::v1::Action>;

// By its record alone: of its `actions`, one that goes on and one that goes back. The recommended
// one comes first. `history` may be null.
ActionList NextSteps(const rollout::Rollout& rollout, const rollout::UpgradeHistory* history,
                     const std::vector<control::v1::Action>& actions);

// The same for a rollout that has stopped short of its target, corrected by what the route would
// answer to each command now.
ActionList NextSteps(const rollout::Rollout& rollout, const rollout::Situation& now);

// For a cluster with mixed versions, or with nodes that do not serve. Empty if a repair comes next.
ActionList NextSteps(const rollout::Situation& now);

inline bool HasStoppedShort(const rollout::Rollout& rollout) {
  using enum rollout::Phase;
  return rollout.phase == kPaused || rollout.phase == kFailed || rollout.phase == kAborted;
}

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_CONVERT_NEXT_STEPS_H_
