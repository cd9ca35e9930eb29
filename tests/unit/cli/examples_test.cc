#include <gmock/gmock.h>

#include <algorithm>
#include <iomanip>
#include <sstream>
#include <string>
#include <vector>

#include "tests/unit/cli/fake_control.h"

namespace drover::cli {
namespace {

// The lines of a help screen from `heading` to the next empty line.
std::vector<std::string> HelpSection(const std::string& help, const std::string& heading) {
  std::vector<std::string> section;
  const size_t at = help.find("\n" + heading + "\n");
  if (at == std::string::npos) return section;
  std::istringstream lines(help.substr(at + heading.size() + 2));
  for (std::string line; std::getline(lines, line) && !line.empty();) section.push_back(line);
  return section;
}

std::vector<std::string> ShellWords(const std::string& line) {
  std::istringstream stream(line);
  std::vector<std::string> words;
  for (std::string word; stream >> std::quoted(word);) words.push_back(word);
  return words;
}

class ExamplesTest : public CliTest {};

TEST_F(ExamplesTest, EveryCommandHasAnExampleThatParses) {
  std::vector<std::string> commands = {""};
  for (size_t i = 0; i < commands.size(); ++i) {
    const std::string command = commands[i];
    SCOPED_TRACE("drover" + command);
    const std::string help = Run(ShellWords("help" + (i == 0 ? " all" : command))).out;
    for (const std::string& line : HelpSection(help, "Subcommands:")) {
      commands.push_back(command + " " + ShellWords(line).front());
    }
    const std::vector<std::string> examples = HelpSection(help, "Example:");
    ASSERT_FALSE(examples.empty()) << "add one to controller/cli/examples.cc";
    ASSERT_TRUE(examples.front().starts_with("  drover" + command));
    // An unknown context ends the command after parsing, before it has any effect.
    std::vector<std::string> arguments = ShellWords(examples.front());
    arguments.front() = "--context=unknown";
    const Result result = Run(arguments);
    EXPECT_TRUE(result.exit == Exit::kOk || result.err.starts_with("error: no context `unknown`") ||
                result.err.starts_with("error: the path . selects single-host mode"))
        << result.err;
  }
  EXPECT_GT(commands.size(), 60U);
}

TEST_F(ExamplesTest, AMinimumAgeWithoutARangeIsRefusedAndNotIgnored) {
  EXPECT_THAT(
      Run({"upgrade", "logs", "--to", "2.19.4", "--min-release-age", "3d", "--dry-run"}).err,
      ::testing::HasSubstr("needs a range"));
}

TEST_F(ExamplesTest, TheShortHelpFitsAScreenAndNamesOnlyOptionsThatExist) {
  const std::string global = Run({"help", "all"}).out;
  for (const std::string command :
       {"", "upgrade", "status", "rollback", "repair", "restart", "host add"}) {
    const std::string help = Run(ShellWords(command + " --help")).out;
    const std::string whole = Run(ShellWords("help " + command)).out;
    EXPECT_LE(std::ranges::count(help, '\n'), 22) << help;
    for (const std::string& line : HelpSection(help, "Options:")) {
      EXPECT_LE(line.size(), 80U) << line;
      EXPECT_THAT(whole, ::testing::HasSubstr("\n  " + ShellWords(line).front()))
          << command << line;
    }
    for (const char* syntax : {"Excludes:", "Needs:", "REQUIRED", ":{"})
      EXPECT_EQ((whole + global).find(syntax), std::string::npos) << command << " " << syntax;
  }
  EXPECT_EQ(Run({"host", "help", "add"}).out, Run({"help", "host", "add"}).out);
  EXPECT_EQ(Run({"--no-color", "help", "all"}).out, global);
  EXPECT_EQ(Run({"help"}).out, Run({"--help"}).out);
  EXPECT_THAT(Run({"help", "upgarde"}).err, ::testing::HasSubstr("did you mean `upgrade`?"));
  EXPECT_THAT(Run({"resume"}).err, ::testing::HasSubstr("did you mean `rollout resume`?"));
  EXPECT_THAT(Run({"rollback"}).err, ::testing::HasSubstr("drover rollback ."));
}

}  // namespace
}  // namespace drover::cli
