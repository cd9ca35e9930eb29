// The oracle's rules, which README.md describes, and how often each was applied.
#ifndef DROVER_TESTS_COMMANDS_RULES_H_
#define DROVER_TESTS_COMMANDS_RULES_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>

namespace drover::commands {

enum class Rule : uint8_t {
  kUpgrade,
  kRollback,
  kAbort,
  kRevert,
  kRestart,
  kBackup,
  kRepair,
  kNothingToDo,
  kBlock,
  kServing,
  kLoss,
  kLossCount,
  kOutdated,
  kWhole,
  kClosed,
  kRefusal,
  kStatus,
  kPrinted,
  kPaste,
  kSameAdvice,
  kAdvice,
  kWatching,
  kDeadEnd,
  kRepeat,
  kGoal,
  kScript
};

inline constexpr std::array kRuleNames = {
    "upgrade",       "rollback", "abort",   "revert",  "restart",    "backup",      "repair",
    "nothing to do", "block",    "serving", "loss",    "loss count", "outdated",    "whole",
    "closed",        "refusal",  "status",  "printed", "paste",      "same advice", "advice",
    "watching",      "dead end", "repeat",  "goal",    "script"};
static_assert(kRuleNames.size() == static_cast<size_t>(Rule::kScript) + 1);

inline std::string Name(Rule rule) { return kRuleNames.at(static_cast<size_t>(rule)); }

// In the order of the rules.
using RuleCounts = std::array<int, kRuleNames.size()>;

}  // namespace drover::commands

#endif  // DROVER_TESTS_COMMANDS_RULES_H_
