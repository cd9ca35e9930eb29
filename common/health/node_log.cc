#include "common/health/node_log.h"

#include <algorithm>
#include <cctype>
#include <cstdint>
#include <set>
#include <utility>

#include "common/base/words.h"
#include "common/health/log_line.h"

namespace drover::health {
namespace {

constexpr size_t kMostCauseLines = 3;
constexpr size_t kLongestCauseLine = 400;
// The agent cuts long lines, so a repetition may be incomplete.
constexpr size_t kComparedCharacters = 60;

bool IsFromNode(const LogLine& line) {
  return line.logger == "Node" || line.logger.ends_with(".Node");
}

bool IsStartedLine(const LogLine& line) { return IsFromNode(line) && line.text == "started"; }

bool IsStoppingLine(const LogLine& line) {
  return IsFromNode(line) && line.text.starts_with("stopping");
}

// The handler writes both to the log and to stderr.
bool MayBeFromHandler(const LogLine& line) {
  return (line.level == LogLevel::kNone && !line.is_quoted) ||
         line.logger.ends_with("ExceptionHandler");
}

bool IsFatalMarker(const LogLine& line) {
  return MayBeFromHandler(line) && line.text == "uncaught exception in thread [main]";
}

// What follows such a line is the reason for the node's end.
bool AnnouncesEnd(const LogLine& line) {
  return IsFatalMarker(line) ||
         (MayBeFromHandler(line) && (line.text.starts_with("fatal error in thread [") ||
                                     line.text.ends_with("] bootstrap checks failed")));
}

bool IsJvmOutOfMemory(const LogLine& line) {
  return StartsWithAny(line.text, {"java.lang.OutOfMemoryError", "Terminating due to java.lang."});
}

bool MarksFailure(const LogLine& line) {
  return AnnouncesEnd(line) || (line.is_error && IsJvmOutOfMemory(line));
}

bool IsJvmWarning(const std::string& text) {
  return StartsWithAny(text, {"WARNING", "Picked up "}) || ContainsAny(text, {" VM warning: "});
}

bool IsFiller(const std::string& text) {
  return text == "Exception" || IsJvmWarning(text) ||
         ContainsAny(text, {"uncaught exception in thread", "fatal error in thread",
                            "did not exit normally", "A fatal exception has",
                            "For complete error details", "auditlog will not work properly"});
}

bool NamesError(const LogLine& line) {
  if (line.level != LogLevel::kNone) return line.level == LogLevel::kError && !line.text.empty();
  const bool is_bootstrap_check = line.text.starts_with('[') && line.text.find("]: ") < 4;
  return is_bootstrap_check ||
         ContainsAny(line.text, {"Exception", "Error", "ERROR", "Unrecognized", "Invalid", "failed",
                                 "denied", "not found", "No such file", "No space left",
                                 "insufficient memory", "A fatal error has", "Could not ",
                                 "Network is unreachable", "No custom admin password"});
}

// The position after the last line that matches; 0 if none does.
size_t AfterLast(const LogLines& lines, bool (*matches)(const LogLine&)) {
  return static_cast<size_t>(lines.rend() - std::find_if(lines.rbegin(), lines.rend(), matches));
}

LogLines ClassifyLog(const std::vector<std::string>& log) {
  LogLines lines = ParseLog(log);
  const size_t first = AfterLast(lines, IsStartedLine);
  bool in_warning = false;
  for (size_t i = first; i < lines.size(); ++i) {
    LogLine& line = lines[i];
    if (line.level != LogLevel::kNone) in_warning = line.level == LogLevel::kWarning;
    if (AnnouncesEnd(line) ||
        (line.level == LogLevel::kNone &&
         (IsJvmOutOfMemory(line) ||
          StartsWithAny(line.text, {"ERROR:", "Error", "WARNING", "Exception in thread",
                                    "uncaught exception", "Unrecognized", "# "})))) {
      in_warning = false;
    }
    line.continues_warning = in_warning && line.level == LogLevel::kNone;
    const bool follows_headline = i > 0 && lines[i - 1].text.ends_with("initialization of VM");
    line.is_error = !in_warning && !IsFiller(line.text) && (follows_headline || NamesError(line));
  }
  return lines;
}

// The positions of the errors that explain the end. Other threads may log errors before and after.
std::vector<size_t> CausePositions(const LogLines& lines) {
  const auto errors_from = [&lines](size_t first, bool one_record) {
    std::vector<size_t> found;
    for (size_t i = first; i < lines.size(); ++i) {
      if (one_record && !found.empty() && lines[i].level == LogLevel::kError) break;
      if (lines[i].is_error && !lines[i].text.starts_with("Suppressed: ")) found.push_back(i);
    }
    return found;
  };
  const size_t started = AfterLast(lines, IsStartedLine);
  for (size_t i = lines.size(); i-- > started;) {
    if (!MarksFailure(lines[i])) continue;
    if (std::vector<size_t> found = errors_from(i, true); !found.empty()) return found;
  }
  return errors_from(started, false);
}

// Of "Exception: MESSAGE", or of "Exception[MESSAGE]" as OpenSearch writes its own.
std::string_view ExceptionMessage(std::string_view line) {
  constexpr std::string_view kBracket = "Exception[";
  if (const size_t at = line.find(kBracket); at != kNowhere) {
    const std::string_view rest = line.substr(at + kBracket.size());
    return rest.substr(0, rest.rfind(']'));
  }
  const size_t colon = line.find(": ");
  return line.substr(colon == kNowhere ? 0 : colon + 2);
}

std::string CutCauseLine(const std::string& line) {
  if (line.size() <= kLongestCauseLine) return line;
  size_t end = line.rfind(' ', kLongestCauseLine);
  if (end == kNowhere || end < kLongestCauseLine / 2) end = kLongestCauseLine;
  // Not within a UTF-8 sequence.
  while (end > 0 && (static_cast<unsigned char>(line[end]) & 0xC0) == 0x80) --end;
  return line.substr(0, end) + " …";
}

// At most `room` positions: the fatal marker, the cause, and then the last distinct errors.
std::set<size_t> ChooseErrors(const LogLines& lines, size_t room) {
  std::set<size_t> chosen;
  std::set<std::string_view> seen;
  const auto add = [&](size_t i) {
    if (chosen.size() < room && seen.insert(lines[i].text).second) chosen.insert(i);
  };
  for (const size_t after : {AfterLast(lines, IsFatalMarker), AfterLast(lines, AnnouncesEnd)}) {
    if (room > kMostCauseLines && after > AfterLast(lines, IsStartedLine)) add(after - 1);
  }
  const std::vector<size_t> cause = CausePositions(lines);
  std::for_each(cause.rbegin(), cause.rend(), add);
  for (size_t i = lines.size(); i-- > 0;) {
    if (lines[i].is_error) add(i);
  }
  return chosen;
}

std::string Between(const std::string& text, std::string_view before, std::string_view after) {
  const size_t at = text.find(before);
  if (at == kNowhere) return "";
  const size_t begin = at + before.size();
  return text.substr(begin, text.find(after, begin) - begin);
}

// "{os-1}{ID}{ID}{IP}…" becomes "os-1".
std::string WithNodeNames(std::string text) {
  for (size_t at = 0; (at = text.find("}{")) != kNowhere;) {
    size_t end = at;
    while (end != kNowhere && text.compare(end, 2, "}{") == 0) end = text.find('}', end + 1);
    text.erase(at, end == kNowhere ? end : end + 1 - at);
    if (const size_t open = text.rfind('{', at); open != kNowhere) text.erase(open, 1);
  }
  return text;
}

// The outermost and the innermost message of the exception that follows the line at `i`.
std::string ExceptionAfter(const LogLines& lines, size_t i) {
  std::string outer, inner;
  for (++i; i < lines.size() && lines[i].level == LogLevel::kNone; ++i) {
    const std::string& text = lines[i].text;
    if (!ContainsAny(text, {"Exception"}) || ContainsAny(text, {"RemoteTransport", "Suppressed: "}))
      continue;
    inner = ExceptionMessage(std::string_view(text).substr(text.find("Exception")));
    if (outer.empty()) outer = inner;
  }
  if (ContainsAny(inner, {"Transport client authentication", "Illegal parameter in http or"}))
    return "a certificate is not in plugins.security.nodes_dn: " + inner;
  return WithNodeNames(outer.find(inner) == kNowhere ? outer + ": " + inner : outer);
}

// From the warning that a node without a cluster manager repeats every ten seconds.
std::string DescribeDiscovery(const std::string& warning, const std::set<std::string>& unresolved) {
  if (!ContainsAny(warning, {"have discovered "})) return warning;
  const std::string text = WithNodeNames(warning);
  const std::string found = Between(text, "have discovered [", "]");
  // A node that may be the cluster manager lists itself.
  if (ContainsAny(text, {"discovered yet: "}) ? !found.empty() : ContainsAny(found, {", "})) {
    return "it has discovered " + found +
           (ContainsAny(text, {"is not a quorum"})
                ? ", which is not a quorum"
                : ", but has not been admitted; check that they can reach its transport port");
  }
  const std::string seeds = Between(text, "will continue using [", "] from hosts");
  const std::string names = Joined({unresolved.begin(), unresolved.end()}, ", ");
  return "no other cluster manager answers at " + (seeds.empty() ? "any seed host" : seeds) +
         (names.empty() ? "" : "; failed to resolve " + names) +
         "; check discovery.seed_hosts, and the firewall of the transport port";
}

bool NamesManager(const LogLine& line) {
  return StartsWithAny(line.text, {"cluster-manager node changed", "master node changed"});
}

bool EndsDiscovery(const LogLine& line) {
  return NamesManager(line) || (IsFromNode(line) && line.text.starts_with("starting"));
}

}  // namespace

bool ContainsAny(const std::string& text, std::initializer_list<std::string_view> parts) {
  return std::ranges::any_of(
      parts, [&text](std::string_view part) { return text.find(part) != std::string::npos; });
}

std::vector<std::string> ErrorLines(const std::vector<std::string>& log) {
  std::vector<std::string> errors;
  for (LogLine& line : ClassifyLog(log)) {
    if (line.is_error) errors.push_back(std::move(line.text));
  }
  return errors;
}

std::string RootCause(const std::vector<std::string>& log) {
  const LogLines lines = ClassifyLog(log);
  const std::vector<size_t> cause = CausePositions(lines);
  if (cause.empty() && !lines.empty()) {
    // An entrypoint script can fail with any words.
    const LogLine& last = lines.back();
    if (last.level == LogLevel::kNone && !last.continues_warning && !IsFiller(last.text))
      return CutCauseLine(last.text);
  }
  // Java repeats the message of an exception in those that wrap it.
  std::vector<std::string> chosen;
  for (auto it = cause.rbegin(); it != cause.rend() && chosen.size() < kMostCauseLines; ++it) {
    std::string line = lines[*it].text;
    for (const std::string_view prefix : {"Caused by: ", "Likely root cause: "}) {
      if (line.starts_with(prefix)) line.erase(0, prefix.size());
    }
    const auto repeats = [&line](const std::string& other) {
      return line.find(ExceptionMessage(other).substr(0, kComparedCharacters)) != kNowhere;
    };
    if (std::ranges::none_of(chosen, repeats)) chosen.insert(chosen.begin(), CutCauseLine(line));
  }
  return Joined(chosen, " | ");
}

bool HasFatalError(const std::vector<std::string>& log) {
  const LogLines lines = ParseLog(log);
  return AfterLast(lines, IsFatalMarker) > AfterLast(lines, IsStartedLine);
}

bool LogsFailure(const std::vector<std::string>& log) {
  const LogLines lines = ClassifyLog(log);
  return AfterLast(lines, MarksFailure) > AfterLast(lines, IsStartedLine);
}

std::string VersionOfNewerData(const std::string& root_cause) {
  constexpr std::string_view kRefusal = "cannot downgrade a node from version [";
  const bool is_whole = root_cause.find(']', root_cause.find(kRefusal)) != kNowhere;
  return is_whole ? Between(root_cause, kRefusal, "]") : "";
}

bool LogsStart(const std::vector<std::string>& log) {
  return std::ranges::any_of(ParseLog(log), IsStartedLine);
}

bool LogsShutdown(const std::vector<std::string>& log) {
  const LogLines lines = ParseLog(log);
  return AfterLast(lines, IsStoppingLine) > AfterLast(lines, IsStartedLine);
}

std::vector<std::string> WithoutShutdown(std::vector<std::string> log) {
  const LogLines lines = ParseLog(log);
  const size_t stop = AfterLast(lines, IsStoppingLine);
  const auto begins_run = [](const LogLine& line) {
    return IsFromNode(line) && line.text.starts_with("version[");
  };
  if (stop > std::max({AfterLast(lines, begins_run), AfterLast(lines, IsStartedLine)}) &&
      !LogsFailure(log))
    log.resize(lines[stop - 1].index);
  return log;
}

bool AwaitsElection(const std::vector<std::string>& log) {
  const LogLines lines = ParseLog(log);
  const auto lacks_votes = [](const LogLine& line) {
    return line.logger.ends_with("ClusterFormationFailureHelper") &&
           ContainsAny(line.text, {"an election requires"});
  };
  return AfterLast(lines, lacks_votes) > AfterLast(lines, EndsDiscovery);
}

std::optional<std::string> JoinFault(const std::vector<std::string>& log) {
  const LogLines lines = ParseLog(log);
  const size_t first = AfterLast(lines, EndsDiscovery);
  if (first > 0 && NamesManager(lines[first - 1]) &&
      !ContainsAny(lines[first - 1].text, {"current []"}))
    return std::nullopt;
  std::string join, warning;
  std::set<std::string> handshakes, tls, unresolved;  // the seed hosts take turns
  for (size_t i = first; i < lines.size(); ++i) {
    const std::string &logger = lines[i].logger, &text = lines[i].text;
    if (logger.ends_with("ClusterFormationFailureHelper")) warning = text;
    if (logger.ends_with("SeedHostsResolver") && ContainsAny(text, {"host ["}))
      unresolved.insert(Between(text, "host [", "]"));
    const std::string cause = logger.empty() ? "" : ExceptionAfter(lines, i);
    if (cause.empty()) continue;
    if (logger.ends_with("JoinHelper"))
      join = "failed to join " + Between(text, "failed to join {", "}") + ": " + cause;
    if (logger.ends_with("AddressConnector")) handshakes.insert("handshake failed: " + cause);
    // Java reports the last one when a peer closes any connection.
    if (logger.ends_with("Transport") && !ContainsAny(logger, {"Http"}) &&
        ContainsAny(text, {"SSL"}) && !ContainsAny(text, {"Insufficient buffer"}))
      tls.insert("TLS between the nodes failed: " + cause);
  }
  if (!join.empty()) return CutCauseLine(join);
  if (!handshakes.empty()) return CutCauseLine(*handshakes.begin());
  return CutCauseLine(tls.empty() || warning.empty() ? DescribeDiscovery(warning, unresolved)
                                                     : *tls.begin());
}

std::optional<std::vector<std::string>> LoadedPlugins(const std::vector<std::string>& log) {
  constexpr std::string_view kLoaded = "loaded plugin ";
  std::set<std::string> names;
  bool has_none = false;
  for (const LogLine& line : ParseLog(log)) {
    if (!line.logger.ends_with("PluginsService")) continue;
    has_none = has_none || line.text == "no plugins loaded";
    if (!line.text.starts_with(kLoaded)) continue;
    std::string_view rest = std::string_view(line.text).substr(kLoaded.size());
    names.emplace(TakeBracketed(rest));
  }
  if (names.empty() && !has_none) return std::nullopt;
  return std::vector<std::string>(names.begin(), names.end());
}

std::vector<std::string> ShortenLog(const std::vector<std::string>& log, size_t count) {
  const LogLines lines = ClassifyLog(log);
  const auto others = static_cast<size_t>(std::ranges::count(lines, false, &LogLine::is_error));
  std::set<size_t> chosen = ChooseErrors(lines, count - std::min(others, count / 2));
  for (size_t i = lines.size(); i-- > 0 && chosen.size() < count;) {
    // Without the warning's first line, its exception would look like an error.
    if (lines[i].continues_warning && chosen.size() + 1 == count) continue;
    if (!lines[i].is_error) chosen.insert(i);
  }
  for (size_t i = lines.size(); i-- > 0 && chosen.size() < count;) chosen.insert(i);
  std::vector<std::string> kept;
  kept.reserve(chosen.size());
  for (const size_t i : chosen) kept.push_back(log[lines[i].index]);
  return kept;
}

}  // namespace drover::health
