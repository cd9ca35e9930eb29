#include "controller/cli/local/hints.h"

#include <algorithm>
#include <cctype>
#include <string_view>
#include <vector>

#include "common/base/words.h"
#include "controller/cli/local/default_mode.h"

namespace drover::cli::local {
namespace {

constexpr std::string_view kProgramName = "drover ";
constexpr char kBackupsDirectory[] = "/files/copies/";

bool IsWordCharacter(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 ||
         std::string_view("-_./").find(c) != std::string_view::npos;
}

// "repair search" is not the beginning of "repair search2". A sentence may end after it.
bool BeginsWithPhrase(std::string_view text, std::string_view phrase) {
  if (!text.starts_with(phrase)) return false;
  if (text.size() == phrase.size() || phrase.ends_with(' ') || phrase.ends_with('/')) return true;
  return text[phrase.size()] == '.' || !IsWordCharacter(text[phrase.size()]);
}

// Whoever needed sudo for this command needs it for the next one too.
std::string SudoIfUsed(const Environment& env) {
  return env.is_root && !env.variable("SUDO_USER").empty() ? "sudo " : "";
}

std::string ProgramWord(const Environment& env) {
  return ShellWord(env.program.find('/') == std::string::npos ? env.program : env.executable);
}

}  // namespace

std::string ProgramOn(const Environment& env, const LocalState& state) {
  if (state.directory == kLocalDirectory) return ProgramWord(env);
  return kLocalDirectoryVariable + ("=" + ShellWord(state.directory)) + " " + ProgramWord(env);
}

Hints::Hints(const Environment& env)
    : prefix_(SudoIfUsed(env) + ProgramWord(env) + " "), commands_(env.commands) {
  Replace("sudo drover ", "sudo " + ProgramWord(env) + " ");
}

Hints::Hints(const Environment& env, const LocalState& state)
    : prefix_(SudoIfUsed(env) + ProgramOn(env, state) + " "),
      mode_option_(HasNoController(env) ? "" : "--local "),
      commands_(env.commands) {
  Replace(std::string(kFleetAgentDirectory) + kBackupsDirectory,
          state.AgentDirectory() + kBackupsDirectory);
  if (mode_option_.empty() && prefix_ != kProgramName) Replace(prefix_, prefix_);
  // There are no units. Any command starts the programs again, or says why they do not start.
  Replace("systemctl status drover-agent", prefix_ + mode_option_ + "status");
  Replace("systemctl status drover-controller", prefix_ + mode_option_ + "status");
}

void Hints::KeepPathCommand(const std::string& words, const std::string& instead_of) {
  if (!instead_of.empty()) Replace(std::string(kProgramName) + instead_of, prefix_ + words);
  Replace(std::string(kProgramName) + words, prefix_ + words);
  Replace(prefix_ + words, prefix_ + words);
}

std::string Hints::Rewrite(const std::string& text) const {
  std::string result;
  for (size_t at = 0; at < text.size();) {
    const std::string_view rest = std::string_view(text).substr(at);
    const bool begins_word = at == 0 || !IsWordCharacter(text[at - 1]);
    const auto phrase = std::ranges::find_if(
        replacements_, [rest](const auto& one) { return BeginsWithPhrase(rest, one.first); });
    if (begins_word && phrase != replacements_.end()) {
      result += phrase->second;
      at += phrase->first.size();
      // A full stop would become a part of the path.
      if (!phrase->first.ends_with('.') && result.ends_with('.') && text[at] == '.') ++at;
      continue;
    }
    if (begins_word && rest.starts_with(kProgramName)) {
      const std::string_view next = rest.substr(kProgramName.size());
      const size_t length = next.find_first_not_of("abcdefghijklmnopqrstuvwxyz-");
      if (commands_.contains(std::string(next.substr(0, length)))) {
        result += prefix_ + mode_option_;
        at += kProgramName.size();
        continue;
      }
    }
    result += text[at++];
  }
  return result;
}

void Hints::Rewrite(google::protobuf::Message& message) const {
  using Field = google::protobuf::FieldDescriptor;
  static const std::set<std::string> kAdvice = {"command", "next_commands", "remedy",  "outcome",
                                                "backup",  "ways_back",     "rollback"};
  const google::protobuf::Reflection& access = *message.GetReflection();
  std::vector<const Field*> fields;
  access.ListFields(message, &fields);
  for (const Field* field : fields) {
    const bool nested = field->cpp_type() == Field::CPPTYPE_MESSAGE && !field->is_map();
    const bool advice =
        field->cpp_type() == Field::CPPTYPE_STRING && kAdvice.contains(std::string(field->name()));
    if (!field->is_repeated()) {
      if (nested) Rewrite(*access.MutableMessage(&message, field));
      if (advice) access.SetString(&message, field, Rewrite(access.GetString(message, field)));
      continue;
    }
    for (int i = 0; i < access.FieldSize(message, field); ++i) {
      if (nested) Rewrite(*access.MutableRepeatedMessage(&message, field, i));
      if (!advice) continue;
      access.SetRepeatedString(&message, field, i,
                               Rewrite(access.GetRepeatedString(message, field, i)));
    }
  }
}

}  // namespace drover::cli::local
