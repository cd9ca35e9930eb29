#include <string>

#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/snapshots/unfinished_restore.h"

namespace drover::rollout {
namespace {

Finding RunP52(const CheckInput& in) {
  const auto& restore = in.world.unfinished_restore;
  if (!restore) return Pass("no rollback has left the cluster without its data");
  const UnfinishedRestoreText text = TextOf(*restore, in.spec.name);
  const std::string dismissal =
      "; if you have restored the data yourself, or do not need it: drover dismiss " + text.subject;
  return Block("after rollback " + restore->rollback + ", " + text.problem,
               text.choices + (restore->has_ended ? dismissal : ""));
}

}  // namespace

Check P52() {
  return {.id = "P52",
          .title = "Unfinished rollbacks",
          .asks = "the controller's own rollouts",
          .without_work = true,
          .repeat = Repeat::kNeverChanges,
          .run = &RunP52};
}

}  // namespace drover::rollout
