#include "tests/commands/output.h"

#include <absl/strings/match.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <map>
#include <set>

#include "controller/cli/render/line.h"
#include "tests/commands/sequence.h"

namespace drover::commands {
namespace {

// Commands stand inside sentences too, so they end at the first word that is no argument.
bool IsArgument(const std::string& word) {
  const bool is_id =
      word.size() == 8 && word.find_first_not_of("0123456789abcdef") == std::string::npos;
  return is_id || word.starts_with("--") || word.starts_with("shop") ||
         word.find_first_of("0123456789") != std::string::npos ||
         word.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ") == std::string::npos ||
         word == "full" || word == "rolling" || word == "search" || word == "opensearch";
}

std::string DroverCommand(const std::vector<std::string>& words) {
  static const std::set<std::string> kGroups = {"rollout", "cluster", "host", "snapshot", "token"};
  if (words.size() > 1 && words[1] == "dismiss") return absl::StrJoin(words, " ");
  const size_t names = words.size() > 1 && kGroups.contains(words[1]) ? 3 : 2;
  std::string command;
  for (size_t i = 0; i < words.size(); ++i) {
    const std::string word = words[i].substr(0, words[i].find_last_not_of(".,;:)`") + 1);
    if (i >= names && words[i - 1] != "--reason" && (word.starts_with("(") || !IsArgument(word)))
      break;
    command += (i == 0 ? "" : " ") + word;
    if (word != words[i]) break;
  }
  return command;
}

std::optional<uint64_t> NumberBefore(const std::string& text, const std::string& noun) {
  const std::vector<std::string> words = SplitWords(text);
  for (size_t i = 1; i < words.size(); ++i) {
    uint64_t number = 0;
    if (words[i].starts_with(noun) && absl::SimpleAtoi(words[i - 1], &number)) return number;
  }
  return std::nullopt;
}

// Of a line with only a command, after its label and padding if it has one. Empty for other lines.
std::string ListedCommand(const std::string& line) {
  const size_t at = line.find("  drover ");
  return at == std::string::npos ? "" : line.substr(at + 2);
}

}  // namespace

std::string RecommendedByEnding(const std::string& output) {
  const std::vector<std::string> lines = absl::StrSplit(output, '\n', absl::SkipEmpty());
  std::string first;
  for (const std::string& line : lines) {
    if (!line.starts_with("  ")) first.clear();
    if (first.empty()) first = ListedCommand(line);
  }
  return first;
}

std::string RecommendedByRefusal(const std::string& output) {
  for (const std::string& line : std::vector<std::string>(absl::StrSplit(output, '\n'))) {
    if (!ListedCommand(line).empty()) return ListedCommand(line);
  }
  return "";
}

bool NamesTask(const std::string& output) {
  return ShowsBlock(output) || absl::StrContains(output, "What to do") ||
         absl::StrContains(output, "start it and drover-agent") ||
         absl::StrContains(output, "needs a quorum first");
}

std::vector<std::string> RecommendedByStatus(const std::string& output) {
  std::vector<std::string> commands;
  bool has_command = false;
  for (const std::string& line : std::vector<std::string>(absl::StrSplit(output, '\n'))) {
    has_command = has_command && line.starts_with("  ");
    if (has_command || ListedCommand(line).empty()) continue;
    commands.push_back(ListedCommand(line));
    has_command = true;
  }
  return commands;
}

std::vector<std::string> PrintedCommands(const std::string& output) {
  std::vector<std::string> commands;
  const auto add = [&commands](const std::string& command) {
    if (std::ranges::count(commands, command) == 0) commands.push_back(command);
  };
  for (const std::string& line : std::vector<std::string>(absl::StrSplit(output, '\n'))) {
    if (absl::StrContains(line, "docker start ") || absl::StrContains(line, "docker compose up"))
      add("docker: " + line);
    for (const char* request : {"PUT _cluster/", "DELETE _cluster/", "POST _plugins/"}) {
      if (absl::StrContains(line, request)) add(line.substr(line.find(request)));
    }
    for (size_t at = line.find("drover "); at != std::string::npos;
         at = line.find("drover ", at + 1)) {
      const std::string command = DroverCommand(SplitWords(line.substr(at)));
      // As in "use drover restart for that", it may only name a command.
      const bool is_whole = absl::StrContains(command, " --reason ") ||
                            IsArgument(SplitWords(command).back()) || line.ends_with(command);
      if (is_whole && !absl::StrContains(line, command + " …")) add(command);
    }
  }
  return commands;
}

std::string WhyNotPastable(const std::string& output) {
  // Only the owner can choose these.
  static const std::set<std::string> kChoices = {"IMAGE", "TEXT",    "FILE",     "NAME",
                                                 "USER",  "VERSION", "USER@HOST"};
  for (const std::string& command : PrintedCommands(output)) {
    // The others come with the rest of their line.
    const bool is_drover = command.starts_with("drover ");
    const std::string text =
        command.starts_with("docker: ") ? command.substr(command.find("docker ")) : command;
    const std::string whole =
        is_drover ? text : text.substr(0, std::min(text.find_first_of(";,)"), text.find(". ")));
    const std::vector<std::string> words = SplitWords(whole);
    for (size_t i = 1; i < words.size(); ++i) {
      const bool is_placeholder =
          words[i].find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ@") == std::string::npos;
      if (is_placeholder && words[i - 1] != "-X" &&
          (!kChoices.contains(words[i]) || (words[i] == "NAME" && !words[i - 1].starts_with("--"))))
        return whole + " has the placeholder " + words[i];
    }
    for (const int width : {20, 40, 60, 80, 100}) {
      cli::View view;
      view.width = width;
      cli::Lines lines;
      cli::AppendWrapped(lines, output, 0, cli::Tone::kPlain, view);
      if (!absl::StrContains(cli::Print(lines, view), whole))
        return whole + " is broken at " + std::to_string(width) + " columns";
    }
  }
  return "";
}

std::optional<std::string> TextAfter(const std::string& output, const std::string& label) {
  const size_t at = output.find(label);
  if (at == std::string::npos) return std::nullopt;
  const size_t begin = at + label.size();
  return output.substr(begin, output.find('\n', begin) - begin);
}

std::string OptionOf(const std::string& command, const std::string& option) {
  const std::string rest = TextAfter(command, " " + option + " ").value_or("");
  return rest.substr(0, rest.find(' '));
}

std::optional<Ending> ReadEnding(const std::string& output) {
  // A version follows those that end with a space.
  static const std::map<std::string, Rule> kEndings = {
      {"\nUpgraded to ", Rule::kUpgrade},
      {"\nRolled back to ", Rule::kRollback},
      {": rolled back\n", Rule::kAbort},
      {"No node needs another image, so Drover ends it.", Rule::kAbort},
      {"\nReverted the rollback", Rule::kRevert},
      {"\nRestarted", Rule::kRestart},
      {"\nBacked up", Rule::kBackup},
      {"\nSearch is up, on ", Rule::kRepair},
      {"This plan has already run,", Rule::kNothingToDo},
      {" runs what its Compose files name", Rule::kNothingToDo},
      {" already runs ", Rule::kNothingToDo},
      {"; its last upgrade is already undone", Rule::kNothingToDo},
      {"Drover has not upgraded it", Rule::kNothingToDo},
      {"has already ended, and has changed nothing", Rule::kNothingToDo},
      {"\ndismissed:", Rule::kNothingToDo},
      {"\nTo read the log:", Rule::kNothingToDo},
      {"\nTo go back:\n", Rule::kNothingToDo},
      {"The repair has found no node to start.", Rule::kNothingToDo},
      {"there is nothing to repair", Rule::kNothingToDo}};
  const std::string text = "\n" + output;
  std::optional<Ending> ending;
  size_t last = 0;
  for (const auto& [words, rule] : kEndings) {
    const size_t at = text.rfind(words);
    if (at == std::string::npos || at < last) continue;
    last = at;
    ending = Ending{rule};
    if (!words.ends_with(' ')) continue;
    const size_t begin = at + words.size();
    const std::string word =
        text.substr(begin, text.find_first_not_of("0123456789.", begin) - begin);
    ending->version = word.substr(0, word.find_last_not_of('.') + 1);
  }
  return ending;
}

bool ShowsBlock(const std::string& output) { return absl::StrContains(output, "\n  block  "); }

std::optional<AnnouncedLoss> ReadLoss(const std::string& output) {
  std::string row = TextAfter(output, "\n  Data       ").value_or("no loss");
  if (row.starts_with("keeps") || absl::StrContains(row, ", and keeps what")) {
    if (!absl::StrContains(row, "; loses ")) return std::nullopt;
    row = row.substr(row.find("; loses "));
  }
  if (row.starts_with("no loss")) return std::nullopt;
  row = row.substr(0, row.find("; a revert returns"));
  AnnouncedLoss loss;
  for (const std::string& word : SplitWords(row)) {
    if (!loss.since) loss.since = ParseTime(word.substr(0, word.find_first_of(",;")));
  }
  loss.count = NumberBefore(row, "document");
  if (!loss.count) loss.count = NumberBefore(row, "operation");
  loss.is_uncounted = absl::StrContains(row, "could not");
  loss.not_kept = TextAfter(row, "not kept: ").value_or("");
  return loss;
}

}  // namespace drover::commands
