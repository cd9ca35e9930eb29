// What is wrong with a command line is said before anything is called or asked.
#include <re2/re2.h>

#include <map>
#include <sstream>

#include "common/base/files.h"
#include "tests/unit/cli/fake_control.h"

namespace drover::cli {
namespace {

class WrongCommandTest : public CliTest {};

TEST_F(WrongCommandTest, AReasonAndWhatItIsForBelongTogether) {
  const std::vector<std::vector<std::string>> halves = {
      {"--own-backup", "restic"}, {"--reason", "why"}, {"--own-backup", "", "--reason", "why"}};
  for (const std::vector<std::string>& half : halves) {
    std::vector<std::string> arguments = {"plan", "search-prod", "--to", "2.19.1"};
    arguments.insert(arguments.end(), half.begin(), half.end());
    const Result result = Run(arguments);
    EXPECT_EQ(result.exit, Exit::kError);
    EXPECT_TRUE(Has(result.err, half.front())) << result.err;
  }
  EXPECT_EQ(rollouts_.calls, 0);
}

TEST_F(WrongCommandTest, WhatIsNoPlanIsRefusedBeforeAnyCall) {
  const std::string file = Path("plan.json");
  ASSERT_TRUE(WriteFileAtomically(file, "{\"cluster\": \"x\"}").ok());
  EXPECT_TRUE(Has(Run({"apply", file, "--yes"}).err, "it has no id"));
  ASSERT_TRUE(WriteFileAtomically(file, "not json").ok());
  EXPECT_TRUE(Has(Run({"apply", file, "--yes"}).err, "is not a Plan as JSON"));
  EXPECT_TRUE(Has(Run({"apply", "none.json", "--yes"}).err, "neither a file nor a plan ID"));
  EXPECT_EQ(rollouts_.calls, 0);
}

TEST_F(WrongCommandTest, WhatIsWrongIsSaidBeforeYesIsAskedFor) {
  const std::vector<std::pair<std::vector<std::string>, std::string>> wrong = {
      {{"apply", "none.json"}, "neither a file nor a plan ID"},
      {{"upgrade", "search-prod", "--to", "2.19.x"}, "expected 2.19.1, 2.19, 2, patch"},
      {{"upgrade", "search-prod", "--to", "3.8.0", "--via", "next"}, "'next' is not a version"},
      {{"restart", "search-prod", "--strategy", "full"}, "unknown option `--strategy`"},
      {{"dismiss"}, "ITEM is missing"},
      {{"leftovers", "remove"}, "HOST/PROJECT/SERVICE is missing"},
      {{"plan", "--to", "2.19.1"}, "a cluster name is required: drover plan CLUSTER"},
      {{"cluster", "check", "--to", "2.19.1"},
       "a cluster name is required: drover cluster check CLUSTER"},
      {{"plan", "search-prod", "--selector", "env=prod", "--to", "2.19.1"},
       "cluster search-prod and --selector cannot be combined"},
      {{"cluster", "check", "search-prod", "--all", "--to", "2.19.1"},
       "cluster search-prod and --all cannot be combined"},
      {{"plan", "--all", "--selector", "env=prod", "--to", "2.19.1"}, "--selector and --all"},
      {{"plan", "--selector", "", "--to", "2.19.1"}, "the selector must not be empty"},
      {{"cluster", "ls", "--selector", ""}, "the selector must not be empty"},
      {{"plan", "--all", "--to", "2.19.x"}, "is not a version"},
      {{"plan", "--all", "--to", "2.19.1", "-o", "plan.json"},
       "-o can save the plan of only one cluster"},
      {{"cluster", "check", "--all"}, "the target version is missing: add --to VERSION"},
      {{"rollout", "rollback", "7f3c", "--tier", "4"}, "expected 1, 2 or 3"}};
  for (const auto& [arguments, text] : wrong) {
    const Result result = Run(arguments);
    EXPECT_EQ(result.exit, Exit::kError);
    EXPECT_TRUE(Has(result.err, text)) << result.err;
    EXPECT_FALSE(Has(result.err, "add --yes")) << result.err;
  }
  EXPECT_EQ(rollouts_.calls, 0);
}

// Completion lists the commands, and the help their arguments.
class EveryCommandTest : public CliTest {
 protected:
  void Walk(const std::vector<std::string>& words) {
    std::vector<std::string> help = words;
    help.insert(help.begin(), "help");
    if (words.empty()) help.emplace_back("all");
    const std::string text = Run(help).out;
    std::string usage;
    ASSERT_TRUE(RE2::PartialMatch(text, "Usage: (.*)", &usage)) << text;
    if (!usage.contains("COMMAND")) return TakesNoFurtherArgument(words, usage);
    std::vector<std::string> complete = words;
    complete.insert(complete.begin(), {"__complete", "--"});
    complete.emplace_back();
    std::istringstream names(Run(complete).out);
    for (std::string name; names >> name;) {
      std::vector<std::string> below = words;
      below.push_back(name);
      if (name != "help") Walk(below);
    }
  }

  void TakesNoFurtherArgument(std::vector<std::string> words, const std::string& usage) {
    if (usage.contains("...")) return;
    ++commands_;
    std::istringstream parts(usage);
    for (std::string part; parts >> part;) {
      if (part != "[OPTIONS]" && RE2::FullMatch(part, R"(\[?[A-Z/]+\]?)"))
        words.emplace_back("a/b/c");
    }
    const std::map<std::string, std::vector<std::string>> required = {
        {"create", {"--role", "viewer"}}, {"plan", {"--to", "2"}}, {"upgrade", {"--to", "2"}}};
    words.emplace_back("surplus");
    for (const auto& [command, options] : required) {
      if (usage.contains(command == "create" ? "operator create " : " " + command + " "))
        words.append_range(options);
    }
    const Result result = Run(words);
    EXPECT_EQ(result.exit, Exit::kError) << usage;
    EXPECT_TRUE(Has(result.err, "surplus") || Has(result.err, "is required"))
        << usage << ": " << result.err;
  }

  int commands_ = 0;
};

TEST_F(EveryCommandTest, RefusesAFurtherArgument) {
  Walk({});
  EXPECT_GT(commands_, 45);
}

TEST_F(WrongCommandTest, AnOptionThatIsNotUsedIsNamed) {
  EXPECT_TRUE(Has(Run({"leftovers", "remove", "a/b/c", "x", "--cluster", "y"}).err, "--cluster"));
  EXPECT_TRUE(Has(Run({"version", "--password-file", "x"}).err, "--password-file"));
  EXPECT_TRUE(Has(Run({"events", "--password-file", "x"}).err, "--password-file"));
}

}  // namespace
}  // namespace drover::cli
