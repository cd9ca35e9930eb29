// The commands that endings, attention items, refusals and the web UI recommend. See
// docs/adr/2027-01-04-advice-names-the-goal.md.
#ifndef DROVER_CONTROLLER_API_ADVICE_NEXT_STEPS_H_
#define DROVER_CONTROLLER_API_ADVICE_NEXT_STEPS_H_

#include <vector>

#include "controller/rollout/route/advice.h"
#include "controller/rollout/route/route.h"
#include "drover/control/v1/rollout.pb.h"

namespace drover::api {

using ActionList = google::protobuf::RepeatedPtrField<control::v1::Action>;

// By its record alone: of its `actions`, one that goes on and one that goes back. The recommended
// one comes first. `history` may be null.
ActionList NextSteps(const rollout::Rollout& rollout, const rollout::UpgradeHistory* history,
                     const std::vector<control::v1::Action>& actions);

// What the history contributes to the advice. It changes only with a rollout.
struct RecordedSteps {
  rollout::Progress progress = rollout::Progress::kNothing;
  ActionList steps = {};
};

// Only an ending may promise that a rollback loses nothing: the owner may change the nodes later.
RecordedSteps FindRecordedSteps(const rollout::UpgradeHistory& history, bool is_ending);

// Empty if there is nothing to recommend.
ActionList NextSteps(const rollout::ClusterSpec& spec, const RecordedSteps& recorded,
                     const rollout::ClusterCondition& condition);

ActionList ChoicesOf(const rollout::Route& decision, const rollout::UpgradeHistory& history);

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_ADVICE_NEXT_STEPS_H_
