// Input: a node's log.
#include <string>
#include <vector>

#include "absl/strings/str_split.h"
#include "common/health/node_log.h"
#include "tests/fuzz/fuzz.h"

namespace drover::fuzz {

void CheckInput(const std::string& input) {
  constexpr size_t kLines = 20;
  std::vector<std::string> log = absl::StrSplit(input, '\n');
  const std::string cause = health::RootCause(log);
  Require(cause.find('\n') == std::string::npos && cause.size() < 2'000,
          "a cause is one short line");
  health::VersionOfNewerData(cause);
  health::LoadedPlugins(log);
  health::AwaitsElection(log);
  health::JoinFault(log);
  const std::vector<std::string> shorter = health::ShortenLog(log, kLines);
  Require(shorter.size() <= kLines, "a shortened log has no more lines than were asked for");
  Require(health::HasFatalError(shorter) == health::HasFatalError(log),
          "a shortened log has the same fatal error");
  log.emplace_back("[2026-01-01T00:00:00,000][INFO ][o.o.n.Node               ] [os-1] started");
  Require(health::LogsStart(log) && !health::LogsFailure(log) && health::ErrorLines(log).empty(),
          "a start ends every earlier failure");
}

}  // namespace drover::fuzz
