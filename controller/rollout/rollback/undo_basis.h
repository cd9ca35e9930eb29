// Whether a rollback that was planned some time ago still fits the rollout that it undoes. An
// operator may have resumed that one meanwhile: then members whose volumes the plan leaves as they
// are have run the new image, and the old one must not start on them (promise 4).
#ifndef DROVER_CONTROLLER_ROLLOUT_ROLLBACK_UNDO_BASIS_H_
#define DROVER_CONTROLLER_ROLLOUT_ROLLBACK_UNDO_BASIS_H_

#include <map>
#include <string>
#include <vector>

#include "controller/rollout/rollout.h"

namespace drover::rollout {

// What of `undone`, and of what other rollbacks of it have done, its rollback is planned from: a
// thing that can be named → its state. Nothing in it changes by itself while rollouts are paused:
// no wait, no retry, nothing that is put back meanwhile. `rollbacks` may hold other rollouts too.
std::map<std::string, std::string> BasisOf(const Rollout& undone,
                                           const std::vector<Rollout>& rollbacks);

// What is different from what the rollback `plan` was made from, a sentence each; empty: it may
// start.
std::vector<std::string> ChangedSince(const Plan& plan, const Rollout& undone,
                                      const std::vector<Rollout>& rollbacks);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_ROLLBACK_UNDO_BASIS_H_
