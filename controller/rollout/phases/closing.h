// What an operator has to do by hand if a rollout is closed now.
#ifndef DROVER_CONTROLLER_ROLLOUT_PHASES_CLOSING_H_
#define DROVER_CONTROLLER_ROLLOUT_PHASES_CLOSING_H_

#include <string>
#include <vector>
#include "controller/rollout/rollout.h"

namespace drover::rollout {

// One line for each request to send and each container to look at.
std::vector<std::string> CleanupLeft(const Rollout& rollout);

// What still needs attention once it is closed.
std::vector<StackProblem> ProblemsLeft(const Rollout& rollout);

// What to do by hand about one node; empty if its container and its file need nothing.
std::string ContainerLeft(const PlannedMember& planned, const MemberState& m);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PHASES_CLOSING_H_
