// drover_commands: plays case files, or the sequences of a range of seeds.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <functional>
#include <iostream>

#include "common/base/files.h"
#include "tests/commands/describe.h"
#include "tests/commands/player.h"

namespace drover::commands {
namespace {

struct Options {
  std::vector<std::string> files;
  std::string model_state, cluster_file;
  uint64_t seeds = 200, from = 1, failures = 1;
  bool transcript = false, as_drawn = false, all_rules = false;
};

bool PlayFile(const std::string& path, const Options& options) {
  const StatusOr<std::string> text = ReadFile(path);
  const StatusOr<Sequence> sequence = text.ok() ? ParseSequence(*text) : text.status();
  const Verdict verdict = sequence.ok() ? Play(*sequence) : Verdict{Message(sequence.status()), ""};
  if (options.transcript || !verdict.violation.empty()) std::cout << verdict.transcript << "\n";
  std::cout << path << ": " << (verdict.violation.empty() ? "ok" : verdict.violation) << "\n";
  return verdict.violation.empty();
}

// The output is a case file.
void Report(const Sequence& drawn, const Verdict& verdict, const Options& options) {
  const Sequence sequence = options.as_drawn ? drawn : Shorten(drawn, verdict.Rule());
  std::cout << "# broken: " << verdict.violation << "\n" << WriteSequence(sequence);
  if (options.transcript) std::cout << verdict.transcript;
  std::cout << std::endl;  // NOLINT(performance-avoid-endl): a long run shows it at once
}

// A rule that no longer recognizes Drover's output would otherwise pass in silence.
bool ReportRules(const RuleCounts& applied) {
  std::cout << "# applied:";
  for (size_t i = 0; i < applied.size(); ++i)
    std::cout << (i == 0 ? " " : ", ") << kRuleNames.at(i) << " " << applied.at(i);
  std::cout << "\n";
  const auto unused = static_cast<size_t>(std::ranges::find(applied, 0) - applied.begin());
  if (unused == applied.size()) return true;
  std::cout << "# broken: the rule `" << kRuleNames.at(unused) << "` was never applied\n";
  return false;
}

bool PlaySeeds(const Options& options) {
  const auto began = std::chrono::steady_clock::now();
  uint64_t played = 0, failed = 0;
  int commands = 0, rollouts = 0;
  RuleCounts applied = {};
  for (; played < options.seeds && failed < options.failures; ++played) {
    const Sequence sequence = GenerateSequence(options.from + played);
    const Verdict verdict = Play(sequence);
    commands += verdict.commands;
    rollouts += verdict.rollouts;
    std::ranges::transform(applied, verdict.applied, applied.begin(), std::plus());
    if (verdict.violation.empty()) {
      if (options.transcript && options.seeds == 1) std::cout << verdict.transcript;
      continue;
    }
    ++failed;
    Report(sequence, verdict, options);
  }
  if (options.all_rules && played == options.seeds && !ReportRules(applied)) ++failed;
  const std::chrono::duration<double> took = std::chrono::steady_clock::now() - began;
  std::cout << played << " runs, " << failed << " failed, " << commands << " commands, " << rollouts
            << " rollouts, " << took.count() << " s\n";
  return failed == 0;
}

int Main(int argc, char** argv) {
  Options options;
  CLI::App app("Plays command lines against the real controller, on simulated hosts");
  app.add_option("files", options.files, "Case files; without any, seeds are played");
  app.add_option("--seeds", options.seeds, "How many seeds (200)");
  app.add_option("--from", options.from, "The first seed (1)");
  app.add_option("--failures", options.failures, "Stop after this many (1)");
  app.add_flag("--transcript", options.transcript, "Print the commands and their output");
  app.add_flag("--all-rules", options.all_rules, "Fail if the seeds leave a rule unapplied");
  app.add_flag("--as-drawn", options.as_drawn, "Do not shorten a sequence that fails");
  app.add_option("--describe-model", options.model_state, "Print what Drover reads in this state");
  app.add_option("--describe-cluster", options.cluster_file, "The same of a real cluster's file");
  CLI11_PARSE(app, argc, argv);
  if (!options.model_state.empty() || !options.cluster_file.empty()) {
    const auto text = options.cluster_file.empty() ? DescribeModel(options.model_state)
                                                   : DescribeRealCluster(options.cluster_file);
    std::cout << text.value_or(Message(text.status()) + "\n");
    return text.ok() ? 0 : 1;
  }
  bool has_passed = !options.files.empty() || PlaySeeds(options);
  for (const std::string& path : options.files) has_passed = PlayFile(path, options) && has_passed;
  return has_passed ? 0 : 1;
}

}  // namespace
}  // namespace drover::commands

int main(int argc, char** argv) try {
  return drover::commands::Main(argc, argv);
} catch (const std::exception& error) {
  std::cerr << error.what() << "\n";
  return 2;
}
