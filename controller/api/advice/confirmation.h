// Ties a request to the consequences that an operator was shown.
#ifndef DROVER_CONTROLLER_API_ADVICE_CONFIRMATION_H_
#define DROVER_CONTROLLER_API_ADVICE_CONFIRMATION_H_

#include <string>
#include <vector>

#include "common/base/status.h"
#include "controller/rollout/rollout.h"
#include "drover/control/v1/action.pb.h"

namespace drover::api {

// The same `consequences` give the same confirmation. A pause gets none: it is safe in any state.
void SetConfirmation(const std::string& consequences, control::v1::Action* action);
void SetConfirmation(const rollout::Rollout& rollout, control::v1::Action* action);

// FAILED_PRECONDITION unless `confirmation` is empty, or that of one of the `present` actions.
Status CheckConfirmation(const std::string& confirmation,
                         const std::vector<control::v1::Action>& present);

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_ADVICE_CONFIRMATION_H_
