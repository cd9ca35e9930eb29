#include "common/base/log.h"

#include <array>
#include <atomic>
#include <chrono>
#include <cstdio>

#include "absl/time/time.h"

namespace drover {
namespace {

// In the order of LogLevel.
constexpr std::array<const char*, 4> kLevelNames = {"debug", "info", "warning", "error"};

std::atomic<LogLevel> lowest_level = LogLevel::kInfo;

}  // namespace

void SetLogLevel(LogLevel level) { lowest_level = level; }

void Log(LogLevel level, const std::string& room, const std::string& text) {
  if (level < lowest_level) return;
  const absl::Time now = absl::FromChrono(std::chrono::system_clock::now());
  const std::string line = absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ ", now, absl::UTCTimeZone()) +
                           kLevelNames.at(static_cast<size_t>(level)) + " " + room + ": " + text +
                           "\n";
  // One call, which locks the stream, so that the lines of two threads do not mix.
  std::fwrite(line.data(), 1, line.size(), stderr);
}

}  // namespace drover
