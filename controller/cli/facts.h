// Facts that the controller sends as fields. An older controller lacks those, and this is the only
// place where the CLI infers them from its words.
#ifndef DROVER_CONTROLLER_CLI_FACTS_H_
#define DROVER_CONTROLLER_CLI_FACTS_H_

#include <string>
#include "common/base/rollout_type.h"
#include "controller/cli/control.h"
#include "drover/control/v1/attention.pb.h"

namespace drover::cli {

v1::ActionPurpose PurposeOf(const v1::Action& action, const v1::Rollout& rollout);
v1::ActionPurpose PurposeOf(const v1::AttentionItem& item);
v1::ActionPurpose PurposeOfNextCommand(const v1::Rollout& rollout, int index);

RolloutType TypeOf(const v1::Plan& plan);
RolloutType TypeOf(const v1::Rollout& rollout);

bool HasDowntime(const v1::Plan& plan);
bool HasDatabaseFault(const v1::GetControllerResponse& controller);
bool IsAboutHost(const v1::LeftoversUnseen& unseen, const std::string& host);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_FACTS_H_
