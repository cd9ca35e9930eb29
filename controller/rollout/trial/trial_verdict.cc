#include "controller/rollout/trial/trial_verdict.h"

#include <algorithm>
#include <initializer_list>
#include <string_view>

#include <cctype>
#include "common/base/words.h"
#include "common/health/node_log.h"

namespace drover::rollout {

using health::ContainsAny;

namespace {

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

std::string ErrorsOf(const TrialRun& run) { return Joined(health::ErrorLines(run.log), "\n"); }

bool HasFailed(const TrialRun& run) { return run.outcome == TrialOutcome::kExited || run.hung; }

// Words with a digit are times, versions and IDs.
std::string WithoutNumbers(const std::string& text) {
  std::string kept, word;
  for (const char c : text + " ") {
    word += c;
    if (std::isalnum(static_cast<unsigned char>(c)) != 0) continue;
    if (word.find_first_of("0123456789") == std::string::npos) kept += word;
    word.clear();
  }
  return kept;
}

bool FailAlike(const TrialRun& run, const TrialRun& current) {
  return HasFailed(current) && (run.hung || current.hung || run.exit_code == current.exit_code) &&
         WithoutNumbers(health::RootCause(run.log)) ==
             WithoutNumbers(health::RootCause(current.log));
}

std::string OmissionsOf(const TrialRun& run) {
  return run.omitted.empty() ? "" : " (the trial ran without " + ListInWords(run.omitted) + ")";
}

StartCheck JudgeFailure(const TrialRun& run, const TrialRun& current, bool is_running) {
  const std::string errors = ErrorsOf(run);
  const bool out_of_memory = IsOutOfMemory(run);
  if ((out_of_memory && run.lower_limit) ||
      (run.small_heap && ContainsAny(errors, {"OutOfMemoryError"}))) {
    return {Verdict::kNotChecked, "the host has too little memory for a second node"};
  }
  if (out_of_memory)
    return {Verdict::kBlock, "it was killed for lack of memory: " + HeapAndLimit(run)};
  std::string failure = "it " + HealthOf(run).Text() + OmissionsOf(run);
  // The host shows the cause, so it is none of the trial's.
  if (!run.path_faults.empty()) return {Verdict::kBlock, failure};
  // Only a start of the running definition shows that a node can do without those parts.
  if (!run.omitted.empty() && current.outcome != TrialOutcome::kStarted)
    return {Verdict::kNotChecked, failure};
  if (IsCausedByIsolation(errors)) {
    if (!is_running || !IsCausedByIsolation(ErrorsOf(current)))
      return {is_running ? Verdict::kBlock : Verdict::kNotChecked, "without a network, " + failure};
    return {Verdict::kNotChecked,
            "it cannot start without a network, which no trial has. That is no fault; the usual "
            "cause is an address or _site_ in network.host"};
  }
  if (HasFailed(current) && current.omitted.empty() && IsFaultOfConfiguration(errors) &&
      IsFaultOfConfiguration(ErrorsOf(current))) {
    return {Verdict::kBlock,
            Sentences(failure,
                      "The running container would not start again either, so do not restart it")};
  }
  if (!FailAlike(run, current)) return {Verdict::kBlock, failure};
  return {Verdict::kNotChecked,
          "the running definition fails in the same way in a trial; " + failure};
}

// Without a network, a command cannot install a plugin.
StartCheck JudgePlugins(const TrialRun& run, std::vector<std::string> plugins) {
  std::erase_if(plugins, [&run](const std::string& name) {
    return !run.plugins || run.plugins->contains(name);
  });
  if (plugins.empty()) return {Verdict::kPass, ""};
  return {Verdict::kNotChecked,
          "it started without " + ListInWords(plugins) + ", which the running node has"};
}

}  // namespace

bool IsOutOfMemory(const TrialRun& run) {
  constexpr int kKilled = 137;
  return run.oom_killed || run.exit_code == kKilled;
}

std::string HeapAndLimit(const TrialRun& run) {
  return "its memory limit is " + Mebibytes(run.memory_limit_bytes) +
         (run.heap_bytes > 0 ? " and its heap is " + Mebibytes(run.heap_bytes) : "") +
         "; the heap should be at most half of the limit";
}

std::string AdviceOnJvmOptions(const std::string& cause) {
  if (!ContainsAny(cause, {"org/opensearch/javaagent", "org.opensearch.javaagent",
                           "opensearch-agent.jar", "enable the Security Manager"}))
    return "";
  return "its config/jvm.options is from another major version: use the image's own file, and put "
         "your lines in config/jvm.options.d";
}

health::NodeHealth HealthOf(const TrialRun& run) {
  const health::ContainerFacts container{
      .state = run.hung ? "running" : "exited",
      .exit_code = run.exit_code,
      .oom_killed = IsOutOfMemory(run),
      .run = {.fatal_error = run.hung, .root_cause = health::RootCause(run.log)}};
  return health::JudgeNode({.container = container, .must_run = true});
}

StartCheck JudgeTrial(const OperationEnd& end, const TrialContext& context) {
  if (end.state != OperationState::kSucceeded) return {Verdict::kNotChecked, end.message};
  const TrialRun& run = end.trial;
  // With its own heap, the kernel would have killed it.
  if (run.small_heap && run.memory_limit_bytes > 0 && run.heap_bytes >= run.memory_limit_bytes) {
    return {Verdict::kBlock, HeapAndLimit(run)};
  }
  switch (run.hung ? TrialOutcome::kExited : run.outcome) {
    case TrialOutcome::kStarted:
      return JudgePlugins(run, context.plugins);
    case TrialOutcome::kExited:
      return JudgeFailure(run, end.current_trial, context.is_running);
    case TrialOutcome::kDataUnused:
      return {Verdict::kBlock,
              "it started without opening the node's data directory, so it would be empty; set "
              "path.data to that directory in the service's environment"};
    case TrialOutcome::kTimedOut:
      if (end.current_trial.outcome == TrialOutcome::kStarted)
        return {Verdict::kBlock,
                "it did not start within rules.join_timeout, and the running definition does" +
                    OmissionsOf(run)};
      return {Verdict::kNotChecked, "it neither started nor exited in time" + OmissionsOf(run)};
    case TrialOutcome::kNone:
      break;
  }
  return {Verdict::kNotChecked, "the agent reported no result"};
}

}  // namespace drover::rollout
