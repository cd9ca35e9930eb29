// The oracle's rule that two commands reach a goal from any state.
#ifndef DROVER_TESTS_COMMANDS_GOALS_H_
#define DROVER_TESTS_COMMANDS_GOALS_H_

#include "tests/commands/owner.h"

namespace drover::commands {

// Types the command for the sequence's goal, twice at most, once the faults have ended.
void ReachGoal(Owner& owner, const Sequence& sequence);

}  // namespace drover::commands

#endif  // DROVER_TESTS_COMMANDS_GOALS_H_
