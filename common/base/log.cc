#include "common/base/log.h"

#include <fcntl.h>
#include <spdlog/logger.h>
#include <spdlog/sinks/rotating_file_sink.h>
#include <spdlog/sinks/stdout_sinks.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <memory>

#include "common/base/log_file.h"

namespace drover {
namespace {

spdlog::level::level_enum ToSpdlog(LogLevel level) {
  switch (level) {
    case LogLevel::kDebug:
      return spdlog::level::debug;
    case LogLevel::kInfo:
      return spdlog::level::info;
    case LogLevel::kWarning:
      return spdlog::level::warn;
    case LogLevel::kError:
      return spdlog::level::err;
  }
  return spdlog::level::info;
}

// A child process that only inherits the variable must not rotate its parent's file.
bool IsStandardError(const char* path) {
  struct stat named {
  }, actual{};
  return ::stat(path, &named) == 0 && ::fstat(STDERR_FILENO, &actual) == 0 &&
         S_ISREG(named.st_mode) && named.st_dev == actual.st_dev && named.st_ino == actual.st_ino;
}

// Libraries and failed assertions write to the standard streams directly.
void RedirectOutput(const spdlog::filename_t&, std::FILE* file) {
  const int fd = ::fileno(file);
  ::fchmod(fd, 0600);
  ::fcntl(fd, F_SETFD, FD_CLOEXEC);
  ::dup2(fd, STDOUT_FILENO);
  ::dup2(fd, STDERR_FILENO);
}

spdlog::sink_ptr MakeSink() {
  if (const char* path = std::getenv(kLogFileVariable); path != nullptr && IsStandardError(path)) {
    spdlog::file_event_handlers handlers;
    handlers.after_open = &RedirectOutput;
    try {
      return std::make_shared<spdlog::sinks::rotating_file_sink_mt>(
          path, kMaxLogFileBytes, /*max_files=*/1, /*rotate_on_open=*/false, handlers);
    } catch (const spdlog::spdlog_ex& error) {
      std::fprintf(stderr, "%s will not be rotated: %s\n", path, error.what());
    }
  }
  return std::make_shared<spdlog::sinks::stderr_sink_mt>();
}

// Never destroyed, because other threads may log while the program exits.
spdlog::logger& Logger() {
  static spdlog::logger* const logger = [] {
    auto* made = new spdlog::logger("drover", MakeSink());
    made->set_pattern("%Y-%m-%dT%H:%M:%S.%eZ %l %v", spdlog::pattern_time_type::utc);
    made->flush_on(spdlog::level::debug);
    return made;
  }();
  return *logger;
}

}  // namespace

void SetLogLevel(LogLevel level) { Logger().set_level(ToSpdlog(level)); }

void Log(LogLevel level, const std::string& room, const std::string& text) {
  Logger().log(ToSpdlog(level), spdlog::string_view_t(room + ": " + text));
}

}  // namespace drover
