#include "controller/rollout/trial/trial_verdict.h"

#include <algorithm>
#include <initializer_list>
#include <string_view>

#include "common/base/words.h"

namespace drover::rollout {
namespace {

constexpr size_t kMostCauseLines = 3;
constexpr size_t kLongestCauseLine = 400;
// The agent cuts long lines, so a repetition may be incomplete.
constexpr size_t kComparedCharacters = 60;

// Without the exceptions that belong to a warning, and the lines that follow every failure.
std::vector<std::string> ErrorLines(const std::vector<std::string>& log) {
  std::vector<std::string> errors;
  bool in_warning = false;
  for (const std::string& line : log) {
    const bool is_detail = line.starts_with('[') && line.find("]: ") < 4;  // a bootstrap check
    if (ContainsAny(line, {"[WARN ", "[INFO ", "[DEBUG"}) || line.starts_with("WARNING")) {
      in_warning = ContainsAny(line, {"[WARN "}) && !ContainsAny(line, {"UncaughtException"});
      continue;
    }
    if (ContainsAny(line, {"[ERROR", "ERROR:", "uncaught exception"})) in_warning = false;
    const bool follows_headline =
        !errors.empty() && errors.back().ends_with("initialization of VM");
    const bool is_error =
        is_detail || follows_headline ||
        ContainsAny(line, {"Exception", "Error", "ERROR", "Unrecognized", "Invalid", "failed",
                           "denied", "not found", "No such file"});
    const bool is_filler =
        ContainsAny(line, {"uncaught exception in thread", "did not exit normally",
                           "A fatal exception has", "auditlog will not work properly"});
    if (is_error && !is_filler && !in_warning) errors.push_back(line);
  }
  return errors;
}

// The trial has no network.
bool IsCausedByIsolation(const std::string& errors) {
  return ContainsAny(errors, {"UnknownHostException", "ConnectException", "SocketException",
                              "BindException", "BindTransportException", "BindHttpException",
                              "NoRouteToHostException", "No interface named", "No up-and-running",
                              "Could not resolve host", "Network is unreachable"});
}

// These would stop the running definition too at its next start, with or without a network.
bool IsFaultOfConfiguration(const std::string& errors) {
  return ContainsAny(errors, {"CertificateExpiredException", "CertificateNotYetValidException",
                              "Please make sure this files exists", "SettingsException",
                              "unknown setting", "YAMLException", "bootstrap checks failed",
                              "Could not create the Java Virtual Machine", "initialization of VM"});
}

std::string Mebibytes(uint64_t bytes) { return std::to_string(bytes >> 20) + " MiB"; }

StartCheck JudgeExit(const TrialRun& run, const TrialRun& current) {
  const std::string errors = Joined(ErrorLines(run.log), "\n");
  const bool out_of_memory = IsOutOfMemory(run);
  if ((out_of_memory && run.lower_limit) ||
      (run.small_heap && ContainsAny(errors, {"OutOfMemoryError"}))) {
    return {Verdict::kNotChecked, "the host has too little memory for a second node"};
  }
  if (out_of_memory)
    return {Verdict::kBlock, "it was killed for lack of memory: " + HeapAndLimit(run)};
  const std::string cause = RootCause(run.log);
  const std::string exit =
      "it exited with code " + std::to_string(run.exit_code) + (cause.empty() ? "" : ": " + cause);
  if (IsCausedByIsolation(errors)) return {Verdict::kNotChecked, "without a network, " + exit};
  if (current.outcome == TrialOutcome::kStarted) return {Verdict::kBlock, exit};
  if (IsFaultOfConfiguration(errors)) {
    const bool fails_too = current.outcome == TrialOutcome::kExited;
    return {Verdict::kBlock, exit + (fails_too ? ". The running container would not start again "
                                                 "either, so do not restart it"
                                               : "")};
  }
  return {Verdict::kNotChecked, "the running definition does not start in a trial either; " + exit};
}

}  // namespace

bool ContainsAny(const std::string& text, std::initializer_list<std::string_view> parts) {
  return std::ranges::any_of(
      parts, [&text](std::string_view part) { return text.find(part) != std::string::npos; });
}

bool IsOutOfMemory(const TrialRun& run) {
  constexpr int kKilled = 137;
  return run.oom_killed || run.exit_code == kKilled;
}

std::string HeapAndLimit(const TrialRun& run) {
  return "its memory limit is " + Mebibytes(run.memory_limit_bytes) +
         (run.heap_bytes > 0 ? " and its heap is " + Mebibytes(run.heap_bytes) : "") +
         "; the heap should be at most half of the limit";
}

std::string RootCause(const std::vector<std::string>& log) {
  std::vector<std::string> lines = ErrorLines(log);
  std::erase_if(lines, [](const std::string& line) { return ContainsAny(line, {"Suppressed: "}); });
  if (lines.empty() && !log.empty() && !ContainsAny(log.back(), {"[INFO "})) lines = {log.back()};
  // Java repeats the message of an exception in those that wrap it.
  std::vector<std::string> chosen;
  for (auto it = lines.rbegin(); it != lines.rend() && chosen.size() < kMostCauseLines; ++it) {
    std::string line = *it;
    for (const std::string_view prefix : {"Caused by: ", "Likely root cause: "}) {
      if (line.starts_with(prefix)) line.erase(0, prefix.size());
    }
    const auto repeats = [&line](const std::string& other) {
      const size_t message = other.find(": ");
      return line.find(other.substr(message == std::string::npos ? 0 : message + 2,
                                    kComparedCharacters)) != std::string::npos;
    };
    if (std::ranges::none_of(chosen, repeats)) chosen.insert(chosen.begin(), line);
  }
  for (std::string& line : chosen) {
    if (line.size() <= kLongestCauseLine) continue;
    // At a space, so that no UTF-8 sequence is cut.
    line = line.substr(0, line.rfind(' ', kLongestCauseLine)) + " …";
  }
  return Joined(chosen, " | ");
}

std::string AdviceOnJvmOptions(const std::string& cause) {
  if (!ContainsAny(cause, {"org/opensearch/javaagent", "org.opensearch.javaagent",
                           "opensearch-agent.jar", "enable the Security Manager"}))
    return "";
  return "its config/jvm.options is from another major version: use the image's own file, and put "
         "your lines in config/jvm.options.d";
}

StartCheck JudgeTrial(const OperationEnd& end) {
  if (end.state != OperationState::kSucceeded) return {Verdict::kNotChecked, end.message};
  const TrialRun& run = end.trial;
  // With its own heap, the kernel would have killed it.
  if (run.small_heap && run.memory_limit_bytes > 0 && run.heap_bytes >= run.memory_limit_bytes) {
    return {Verdict::kBlock, HeapAndLimit(run)};
  }
  switch (run.outcome) {
    case TrialOutcome::kStarted:
      return {Verdict::kPass, ""};
    case TrialOutcome::kExited:
      return JudgeExit(run, end.current_trial);
    case TrialOutcome::kDataUnused:
      return {Verdict::kBlock,
              "it started without opening the node's data directory, so it would be empty; set "
              "path.data to that directory in the service's environment"};
    case TrialOutcome::kTimedOut:
      return {Verdict::kNotChecked, "it neither started nor exited in time"};
    case TrialOutcome::kNone:
      break;
  }
  return {Verdict::kNotChecked, "the agent reported no result"};
}

}  // namespace drover::rollout
