#include "tests/commands/sequence.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_split.h>

namespace drover::commands {
namespace {

bool ReadOption(const std::string& option, Sequence* sequence) {
  const std::pair<std::string, std::string> parts = absl::StrSplit(option, '=');
  const auto& [name, value] = parts;
  if (name == "nodes") return absl::SimpleAtoi(value, &sequence->nodes) && sequence->nodes % 2 == 1;
  if (name == "repository") return absl::SimpleAtob(value, &sequence->has_repository);
  if (name == "links") return absl::SimpleAtob(value, &sequence->links);
  if (name == "watch") return absl::SimpleAtoi(value, &sequence->watch_seconds);
  if (name == "goal") {
    sequence->goal = value;
    return value == "advice" || value == "upgrade" || value == "patch" || value == "rollback";
  }
  if (name == "lab") return value == "yes";  // for tests/lab/model_test.py
  return name == "seed" && absl::SimpleAtoi(value, &sequence->seed);
}

}  // namespace

std::vector<std::string> SplitWords(const std::string& text) {
  return absl::StrSplit(text, absl::ByAnyChar(" \n"), absl::SkipEmpty());
}

StatusOr<Sequence> ParseSequence(const std::string& text) {
  Sequence sequence;
  for (const std::string& line : std::vector<std::string>(absl::StrSplit(text, '\n'))) {
    const size_t indent = line.find_first_not_of(' ');
    if (indent == std::string::npos || line[indent] == '#') continue;
    if (indent > 0) {
      if (sequence.steps.empty()) return InvalidArgument("`" + line + "` belongs to no step");
      sequence.steps.back().details.push_back(line.substr(indent));
    } else if (line.starts_with("cluster ")) {
      for (const std::string& option : SplitWords(line.substr(line.find(' ')))) {
        if (!ReadOption(option, &sequence))
          return InvalidArgument(
              "`" + option +
              "`: expected nodes, repository, links, watch, goal or seed, as in README.md");
      }
    } else {
      sequence.steps.push_back({line});
    }
  }
  if (sequence.steps.empty()) return InvalidArgument("the file has no steps");
  return sequence;
}

std::string WriteSequence(const Sequence& sequence) {
  std::string text = "cluster nodes=" + std::to_string(sequence.nodes) +
                     " repository=" + (sequence.has_repository ? "yes" : "no") +
                     (sequence.links ? "" : " links=no") +
                     " watch=" + std::to_string(sequence.watch_seconds) + " goal=" + sequence.goal +
                     " seed=" + std::to_string(sequence.seed) + "\n";
  for (const Step& step : sequence.steps) {
    text += step.line + "\n";
    for (const std::string& detail : step.details) text += "  " + detail + "\n";
  }
  return text;
}

}  // namespace drover::commands
