// A case: command lines and events, as text. README.md has the format.
#ifndef DROVER_TESTS_COMMANDS_SEQUENCE_H_
#define DROVER_TESTS_COMMANDS_SEQUENCE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "common/base/status.h"

namespace drover::commands {

struct Step {
  std::string line;
  std::vector<std::string> details = {};  // the indented lines below it
};

struct Sequence {
  int nodes = 3;
  bool has_repository = true;
  bool links = true;
  int watch_seconds = 0;        // rules.min_healthy_time
  uint64_t seed = 1;            // of the durations in the world
  std::string goal = "advice";  // of the owner after the last step
  std::vector<Step> steps = {};
};

StatusOr<Sequence> ParseSequence(const std::string& text);
std::string WriteSequence(const Sequence& sequence);

// The same seed gives the same sequence.
Sequence GenerateSequence(uint64_t seed);

std::vector<std::string> SplitWords(const std::string& text);

}  // namespace drover::commands

#endif  // DROVER_TESTS_COMMANDS_SEQUENCE_H_
