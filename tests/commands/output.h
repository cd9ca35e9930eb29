// What an owner reads in the output of a command.
#ifndef DROVER_TESTS_COMMANDS_OUTPUT_H_
#define DROVER_TESTS_COMMANDS_OUTPUT_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/base/time.h"
#include "tests/commands/rules.h"

namespace drover::commands {

// In their order, each once: `drover …`, `docker …` with its line, and requests to the cluster.
std::vector<std::string> PrintedCommands(const std::string& output);

// Why one of them could not be pasted from a terminal of some width; empty if all can.
std::string WhyNotPastable(const std::string& output);

// The first command in the list that ends the output of a rollout; empty if there is none.
std::string RecommendedByEnding(const std::string& output);
// The first command below each item of `drover status`.
std::vector<std::string> RecommendedByStatus(const std::string& output);
// The first command that a refusal lists; empty if it has none.
std::string RecommendedByRefusal(const std::string& output);
// Whether a refusal tells the owner to do something outside Drover, as the remedy of a check does.
bool NamesTask(const std::string& output);

// The rest of the line after the first `label`; no value if there is none.
std::optional<std::string> TextAfter(const std::string& output, const std::string& label);

// The word after an option of a command line; empty if it has none.
std::string OptionOf(const std::string& command, const std::string& option);

// The sentence with which a command reports its success.
struct Ending {
  Rule rule = Rule::kNothingToDo;  // that judges it
  std::string version = {};        // empty if it names none
};
// The last one, since a command may take several steps. No value if there is none.
std::optional<Ending> ReadEnding(const std::string& output);

// Whether it lists a check that blocks.
bool ShowsBlock(const std::string& output);

// What the plan of a rollback or revert says that it loses.
struct AnnouncedLoss {
  std::optional<Time> since = std::nullopt;  // no value: since the rollback that is reverted
  std::optional<uint64_t> count = std::nullopt;
  bool is_uncounted = false;  // it says so
  std::string not_kept = {};  // the objects that it names
};
// No value if the output has no such plan, or if that loses nothing.
std::optional<AnnouncedLoss> ReadLoss(const std::string& output);

}  // namespace drover::commands

#endif  // DROVER_TESTS_COMMANDS_OUTPUT_H_
