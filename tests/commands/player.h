// Plays a sequence on a new installation, under the eyes of the oracle.
#ifndef DROVER_TESTS_COMMANDS_PLAYER_H_
#define DROVER_TESTS_COMMANDS_PLAYER_H_

#include <string>

#include "tests/commands/rules.h"
#include "tests/commands/sequence.h"

namespace drover::commands {

struct Verdict {
  std::string violation;  // "RULE: text"; empty if there is none
  std::string transcript;
  int commands = 0, rollouts = 0;
  RuleCounts applied = {};

  [[nodiscard]] std::string Rule() const { return violation.substr(0, violation.find(':')); }
};

Verdict Play(const Sequence& sequence);

// Leaves out every step that is not needed to break the same rule.
Sequence Shorten(Sequence sequence, const std::string& rule);

}  // namespace drover::commands

#endif  // DROVER_TESTS_COMMANDS_PLAYER_H_
