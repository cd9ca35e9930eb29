// Checks that the texts from which screens are made call no operation by its internal name.
#ifndef DROVER_TESTS_SIMULATION_PLAIN_WORDS_H_
#define DROVER_TESTS_SIMULATION_PLAIN_WORDS_H_

#include <string>
#include <variant>
#include <vector>

#include "controller/rollout/rollout.h"

namespace drover::simulation {

template <typename... Operations>
std::vector<std::string> InternalNames(const std::variant<Operations...>& /*any*/) {
  return {rollout::VerbName(Operations{})...};
}

// The first line with such a name, of `events` or of the rollout's own texts; empty if none.
inline std::string FindInternalName(const rollout::Rollout& rollout, const std::string& events) {
  static const std::vector<std::string> kNames = InternalNames(rollout::Verb());
  std::string text = events + rollout.reason + "\n";
  if (rollout.wait) text += rollout.wait->reason + "\n";
  for (const std::string& line : rollout.outcome) text += line + "\n";
  for (const auto* nodes : {&rollout.members, &rollout.companions}) {
    for (const rollout::MemberState& node : *nodes) {
      if (node.wait) text += node.wait->reason + "\n";
      if (node.failure) text += node.failure->reason + "\n" + node.failure->evidence + "\n";
    }
  }
  for (const std::string& name : kNames) {
    const size_t at = text.find(name);
    if (at == std::string::npos) continue;
    const size_t begin = text.rfind('\n', at) + 1;
    return text.substr(begin, text.find('\n', at) - begin);
  }
  return "";
}

}  // namespace drover::simulation

#endif  // DROVER_TESTS_SIMULATION_PLAIN_WORDS_H_
