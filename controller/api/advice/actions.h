// What can be done about a rollout now: for buttons, and for the commands below a screen.
#ifndef DROVER_CONTROLLER_API_ADVICE_ACTIONS_H_
#define DROVER_CONTROLLER_API_ADVICE_ACTIONS_H_

#include <string>
#include <vector>

#include "controller/rollout/rollback/upgrade_history.h"
#include "controller/rollout/rollout.h"
#include "drover/control/v1/rollout.pb.h"

namespace drover::api {

// The likeliest first. What asks something of the rollout is there only while the engine takes it.
// Without `history`, it is taken for the newest rollout of its cluster.
std::vector<drover::control::v1::Action> ActionsOf(
    const rollout::Rollout& rollout, const rollout::UpgradeHistory* history = nullptr);

// For a shell: "drover rollout resume 7f3c9a1e   # tries os-2 again, after your fix".
std::string CommandLine(const drover::control::v1::Action& action);

// The way back, why it is paused and what can be done now.
void PossibleNow(const rollout::Rollout& rollout, const rollout::UpgradeHistory* history,
                 drover::control::v1::Rollout* out);

// Its kind is OTHER.
control::v1::Action MakeAction(control::v1::ActionPurpose purpose, const std::string& text,
                               const std::string& command, const std::string& cost = "");

// The purpose of a request to a rollout or a campaign. A resume after a failure `retries`.
control::v1::ActionPurpose PurposeOfRequest(control::v1::ActionKind kind, bool retries);

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_ADVICE_ACTIONS_H_
