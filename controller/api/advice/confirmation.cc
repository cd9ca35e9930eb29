#include "controller/api/advice/confirmation.h"

#include <algorithm>

#include "common/crypto/crypto.h"

namespace drover::api {

void SetConfirmation(const std::string& consequences, control::v1::Action* action) {
  constexpr size_t kLength = 16;
  if (action->kind() == control::v1::ACTION_KIND_PAUSE) return;
  action->set_confirmation(crypto::Sha256Hex(action->command() + consequences).substr(0, kLength));
}

// An approval reads the same at each batch, but is not the same.
void SetConfirmation(const rollout::Rollout& rollout, control::v1::Action* action) {
  const bool is_paused = rollout.phase == rollout::Phase::kPaused;
  SetConfirmation(action->text() + (is_paused ? std::to_string(rollout.batch) : ""), action);
}

Status CheckConfirmation(const std::string& confirmation,
                         const std::vector<control::v1::Action>& present) {
  if (confirmation.empty() ||
      std::ranges::count(present, confirmation, &control::v1::Action::confirmation) > 0)
    return OkStatus();
  return FailedPrecondition(
      "nothing was done, because the consequences have changed since they were shown: read the "
      "new ones, and confirm again");
}

}  // namespace drover::api
