#include "common/health/log_line.h"

#include <algorithm>

namespace drover::health {
namespace {

// A level that comes later in a line belongs to its message.
constexpr size_t kLevelColumns = 48;

// The first JSON string in `text`, whose end may be cut off.
std::string FirstJsonString(std::string_view text) {
  const size_t quote = text.find('"');
  if (quote == kNowhere) return "";
  std::string value;
  for (size_t i = quote + 1; i < text.size() && text[i] != '"'; ++i) {
    const bool is_escaped = text[i] == '\\' && i + 1 < text.size();
    if (is_escaped) ++i;
    value += is_escaped && (text[i] == 'n' || text[i] == 'r' || text[i] == 't') ? ' ' : text[i];
  }
  return std::string(WithoutBlanks(value));
}

std::string JsonField(std::string_view line, const std::string& name) {
  const std::string key = '"' + name + "\":";
  const size_t at = line.find(key);
  return at == kNowhere ? "" : FirstJsonString(line.substr(at + key.size()));
}

LogLevel LevelNamed(std::string_view word) {
  if (word == "INFO" || word == "DEBUG" || word == "TRACE" || word == "DEPRECATION")
    return LogLevel::kInfo;
  if (word == "WARN" || word == "warning") return LogLevel::kWarning;
  return word == "ERROR" || word == "FATAL" ? LogLevel::kError : LogLevel::kNone;
}

// Removes a leading "[word]" from `text`, and returns the word.
std::string_view TakeBracketed(std::string_view& text) {
  const size_t end = text.find(']');
  if (!text.starts_with('[') || end == kNowhere) return "";
  const std::string_view word = WithoutBlanks(text.substr(1, end - 1));
  text = WithoutBlanks(text.substr(end + 1));
  return word;
}

// "[TIME][LEVEL][LOGGER] [NODE] MESSAGE", or "TIME LEVEL MESSAGE".
LogLine ParsePlainLine(std::string_view line) {
  const bool has_prefix =
      line.starts_with('[') || std::isdigit(static_cast<unsigned char>(line.front())) != 0;
  for (size_t at = 0; has_prefix && at < kLevelColumns;) {
    const size_t end = line.find_first_of("[] ", at);
    if (end == kNowhere) break;
    const LogLevel level = LevelNamed(line.substr(at, end - at));
    at = end + 1;
    if (level == LogLevel::kNone) continue;
    std::string_view rest = line.substr(std::min(line.find_first_not_of("] ", end), line.size()));
    const std::string_view logger = TakeBracketed(rest);
    TakeBracketed(rest);
    return {level, std::string(logger), std::string(rest)};
  }
  return {.text = std::string(line)};
}

// OpenSearchJsonLayout writes each line of a stack trace as a quoted string on its own line.
LogLine ParseLogLine(std::string_view line) {
  if (line.find_first_not_of("[]{}, ") == kNowhere) return {};
  if (line.starts_with("\"stacktrace\":")) return {.text = JsonField(line, "stacktrace")};
  if (line.starts_with('"')) return {.text = FirstJsonString(line), .is_quoted = true};
  const auto level = line.starts_with('{') ? LevelNamed(JsonField(line, "level")) : LogLevel::kNone;
  if (level == LogLevel::kNone) return ParsePlainLine(line);
  return {level, JsonField(line, "component"), JsonField(line, "message")};
}

// Without stack frames and empty lines.
}  // namespace

std::string_view WithoutBlanks(std::string_view text) {
  const size_t first = text.find_first_not_of(" \t\r");
  return first == kNowhere ? "" : text.substr(first, text.find_last_not_of(" \t\r") - first + 1);
}

bool StartsWithAny(std::string_view text, std::initializer_list<std::string_view> prefixes) {
  return std::ranges::any_of(prefixes, [text](auto prefix) { return text.starts_with(prefix); });
}

LogLines ParseLog(const std::vector<std::string>& log) {
  LogLines lines;
  for (size_t i = 0; i < log.size(); ++i) {
    LogLine line = ParseLogLine(WithoutBlanks(log[i]));
    line.index = i;
    const bool is_frame = line.text.empty() || StartsWithAny(line.text, {"at ", "... ", "<<<"});
    if (line.level != LogLevel::kNone || !is_frame) lines.push_back(std::move(line));
  }
  return lines;
}

}  // namespace drover::health
