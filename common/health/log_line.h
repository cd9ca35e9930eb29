// Parses the lines of a node's log, plain or JSON, for node_log.cc.
#ifndef DROVER_COMMON_HEALTH_LOG_LINE_H_
#define DROVER_COMMON_HEALTH_LOG_LINE_H_

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

namespace drover::health {

inline constexpr size_t kNowhere = std::string::npos;

enum class LogLevel : uint8_t { kNone, kInfo, kWarning, kError };

struct LogLine {
  LogLevel level = LogLevel::kNone;  // none: a continuation, or not written by Log4j
  std::string logger = {};
  std::string text = {};  // without the time, the node's name and JSON syntax
  size_t index = 0;       // in the original log
  bool is_quoted = false;
  bool is_error = false;
  bool continues_warning = false;
};
using LogLines = std::vector<LogLine>;

LogLines ParseLog(const std::vector<std::string>& log);

std::string_view WithoutBlanks(std::string_view text);
bool StartsWithAny(std::string_view text, std::initializer_list<std::string_view> prefixes);

}  // namespace drover::health

#endif  // DROVER_COMMON_HEALTH_LOG_LINE_H_
