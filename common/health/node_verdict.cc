#include "common/health/node_verdict.h"

#include <algorithm>
#include <array>
#include "common/base/words.h"
#include "common/health/node_log.h"

namespace drover::health {
namespace {

std::string PlainCause(const std::string& logged) {
  // An older version says that in several ways, one of them with a list of all its codecs.
  for (const char* words :
       {"cannot downgrade a node", "Could not load codec", "IndexFormatTooNewException"}) {
    const size_t at = logged.find(words);
    if (at == std::string::npos) continue;
    const size_t end = std::min(logged.find(". ", at), logged.find(" | ", at));
    return "its data seems newer than its image: " + logged.substr(at, end - at);
  }
  constexpr std::string_view kUnreadable = "Unable to read ";  // from the Security plugin
  if (const size_t at = logged.find(kUnreadable); at != std::string::npos) {
    const size_t begin = at + kUnreadable.size(), end = logged.find(". Please make sure", at);
    if (end != std::string::npos) {
      return "it cannot read " + logged.substr(begin, end - begin) +
             "; check that it is mounted, and that the container's user may read it";
    }
  }
  return logged;
}

constexpr int kInterrupted = 130, kKilled = 137, kTerminated = 143;
constexpr Millis kLongestBoot = std::chrono::minutes(2);

bool Runs(const ContainerFacts& container) { return container.state == "running"; }

// The Engine resets the exit code at each restart.
std::optional<int> LastExitCode(const ContainerFacts& container) {
  if (container.run.last_exit_code || Runs(container)) return container.run.last_exit_code;
  return container.exit_code;
}

bool WasKilledForMemory(const ContainerFacts& container) {
  return container.run.last_oom_killed || (container.oom_killed && !Runs(container));
}

// Unless somebody has asked the process to end, and the restart policy has started it again.
bool HasCrashed(const ContainerFacts& container) {
  if (container.state == "restarting" || Runs(container)) {
    const bool is_recent = container.restarts > 0 && container.age < kRecentCrash;
    return (is_recent || !Runs(container)) &&
           (LastExitCode(container) != kTerminated || WasKilledForMemory(container));
  }
  const int code = LastExitCode(container).value_or(0);
  return WasKilledForMemory(container) ||
         (code != 0 && code != kInterrupted && code != kKilled && code != kTerminated);
}

bool HasBooted(const ContainerFacts& container) {
  const NodeRun& run = container.run;
  return Runs(container) &&
         (run.started ||
          (run.listening_ports && std::ranges::any_of(*run.listening_ports, IsHttpPort)));
}

// In spite of several tries.
bool NeverStartedIn(const ContainerFacts& container) {
  return container.restarts > 0 && !container.run.started_before;
}

// A lack of memory or disk space says more than the way in which the process has ended.
NodeHealth WithRootCause(NodeHealth health, const ContainerFacts& container) {
  health.root_cause = PlainCause(container.run.root_cause);
  if (WasKilledForMemory(container) && health.cause != Cause::kHangs) {
    health.cause = Cause::kOutOfMemory;
    health.root_cause = "it was killed for lack of memory";
  } else if (container.run.disk_full ||
             ContainsAny(health.root_cause, {"No space left on device"})) {
    health.cause = Cause::kDiskFull;
    if (health.root_cause.empty()) health.root_cause = "the disk of its data is full";
  } else if (LastExitCode(container) == kKilled && health.cause != Cause::kHangs) {
    health.root_cause.clear();  // a process that is killed logs no reason
  }
  return health;
}

NodeHealth JudgeCrash(const Facts& facts, const ContainerFacts& container) {
  const std::optional<int> code = LastExitCode(container);
  const std::string with_code = code ? " with code " + std::to_string(*code) : "";
  const bool is_restarted = Runs(container) || container.state == "restarting";
  const bool serves = Runs(container) && facts.in_cluster.value_or(HasBooted(container));
  const std::string times = Times(std::max(1, container.restarts));
  NodeHealth health{serves ? State::kImpaired : State::kFailed, Cause::kExited,
                    "has exited" + with_code};
  health.needs_start = !serves && !HasBooted(container);
  // Its agent cannot see whether it has started, and it has run for longer than a restart loop
  // does.
  if (health.needs_start && Runs(container) && !facts.in_cluster.has_value() &&
      !container.run.listening_ports && container.age > kLongestBoot) {
    health.state = State::kUnknown;
    health.needs_start = false;
  }
  if (is_restarted &&
      (health.state != State::kFailed || facts.had_joined || container.run.started_before)) {
    health.cause = Cause::kCrashed;
    health.what =
        "has crashed " + times + (code ? " (exit code " + std::to_string(*code) + ")" : "");
  } else if (is_restarted || NeverStartedIn(container)) {
    health.cause = Cause::kRestartLoop;
    health.what += ", and has restarted " + times;
  }
  return WithRootCause(health, container);
}

// A stop does not cure a node that had failed.
NodeHealth JudgeStopped(const ContainerFacts& container) {
  if (container.run.fatal_error)
    return WithRootCause(
        {State::kFailed, Cause::kHangs, "was stopped after a fatal error", "", true}, container);
  if (NeverStartedIn(container) && !container.run.root_cause.empty())
    return WithRootCause(
        {State::kFailed, Cause::kRestartLoop, "was stopped in a restart loop", "", true},
        container);
  return {State::kStopped, Cause::kNone, "is stopped", "", true};
}

// No value: the container runs, and shows no fault.
std::optional<NodeHealth> JudgeContainer(const Facts& facts, const ContainerFacts& container) {
  if (container.state.empty())
    return {{State::kStopped, Cause::kNone, "has no container", "", true}};
  if (container.state == "paused") return {{State::kStopped, Cause::kNone, "is paused"}};
  if (Runs(container) && container.run.fatal_error && facts.in_cluster != true) {
    return WithRootCause({State::kFailed, Cause::kHangs, "hangs after a fatal error", "", true},
                         container);
  }
  if (HasCrashed(container) || (facts.must_run && !Runs(container)))
    return JudgeCrash(facts, container);
  if (container.state == "restarting") return {{State::kStarting, Cause::kNone, "is restarting"}};
  if (!Runs(container)) return JudgeStopped(container);
  if (container.closed)
    return {{State::kStopped, Cause::kNone, "is closed to clients by a rollback or a restore", "",
             true}};
  if (container.run.disk_full && (facts.in_cluster == true || HasBooted(container))) {
    return {{facts.in_cluster == false ? State::kFailed : State::kImpaired, Cause::kDiskFull,
             "cannot write", "the disk of its data is full"}};
  }
  return std::nullopt;
}

NodeHealth JudgeService(const Facts& facts) {
  const bool is_overdue = facts.waited > facts.limit;
  const std::string logged =
      facts.container && facts.in_cluster != true ? facts.container->run.join_fault : "";
  NodeHealth starting{State::kStarting, Cause::kNone,
                      logged.empty() ? "is starting" : "runs, but has not joined yet", logged};
  if (!facts.rejection.empty())
    return {State::kFailed, Cause::kRejectsRequests, "rejects requests", facts.rejection};
  if (facts.port_closed) {
    if (!is_overdue && !(facts.container && facts.container->run.started)) return starting;
    if (facts.in_cluster == true || (facts.container && facts.container->run.started)) {
      return {
          State::kFailed, Cause::kUnreachable, "runs, but does not answer its clients",
          "it does not listen on its HTTP port; check http.port, http.bind_host and network.host"};
    }
  }
  if (facts.in_cluster == true) {
    if (!facts.endpoint_error.empty()) {
      if (!is_overdue)
        return {State::kStarting, Cause::kNone, "does not answer yet", facts.endpoint_error};
      return {State::kFailed, Cause::kUnreachable, "runs, but does not answer its clients",
              facts.endpoint_error};
    }
    if (!facts.changes.empty())
      return {State::kImpaired, Cause::kChanged, ListInWords(facts.changes)};
    if (facts.container && facts.container->health_check_fails && !facts.waiting_services.empty()) {
      return {State::kImpaired, Cause::kHealthCheck,
              "answers, but " + ListInWords(facts.waiting_services) +
                  " cannot start, because its Docker health check fails",
              facts.container->health_output};
    }
    return {State::kServing, Cause::kNone, "serves"};
  }
  if (!facts.container) {
    return {State::kUnknown, Cause::kNone,
            facts.in_cluster.has_value() ? "is not in the cluster, and its host could not be asked"
                                         : "could not be checked"};
  }
  if (!facts.in_cluster.has_value() && (is_overdue || HasBooted(*facts.container))) {
    return {State::kUnknown, Cause::kNone, "runs, but the cluster could not be asked"};
  }
  if (!is_overdue) {
    return HasBooted(*facts.container)
               ? NodeHealth{State::kStarting, Cause::kNone, "runs, but has not joined yet", logged}
               : starting;
  }
  return {
      State::kFailed, Cause::kNotJoined,
      facts.had_joined ? "runs, but has left the cluster" : "runs, but has not joined",
      logged.empty() && facts.container->health_check_fails ? "its health check fails" : logged};
}

}  // namespace

std::string NodeHealth::Text() const {
  return root_cause.empty() ? what : what + ": " + root_cause;
}

NodeHealth JudgeNode(const Facts& facts) {
  NodeHealth service = JudgeService(facts);
  const auto container = facts.container ? JudgeContainer(facts, *facts.container) : std::nullopt;
  if (!container || (container->Serves() && service.state == State::kFailed)) return service;
  return *container;
}

NodeHealth JudgeDashboards(DashboardsFacts facts) {
  const DashboardsRun& run = facts.run;
  ContainerFacts& container = facts.container;
  container.run = {.last_exit_code = run.last_exit_code, .root_cause = run.message};
  const bool keeps_exiting = container.restarts > 1 && container.age < kLongestBoot &&
                             run.last_exit_code.value_or(0) != 0 && HasCrashed(container);
  if (!Runs(container) || keeps_exiting) return JudgeNode({.container = container});
  if (!run.status_code) return {State::kUnknown, Cause::kNone, "could not be asked"};
  if (run.IsReady()) return {State::kServing, Cause::kNone, "serves"};
  if (run.red && facts.waited > kDashboardsGrace)
    return {State::kFailed, Cause::kNotReady, "is red", run.message};
  NodeHealth not_ready{State::kFailed, Cause::kNotReady, "did not become ready", run.message};
  if (!run.awaited_index.empty() && facts.waited > kDashboardsGrace) {
    not_ready.root_cause = "an unfinished migration has left the index " + run.awaited_index +
                           ". Unless another Dashboards is migrating now, send DELETE /" +
                           run.awaited_index + " to OpenSearch, and restart Dashboards";
    return not_ready;
  }
  if (run.migrating)
    not_ready.root_cause = "it is still migrating its saved objects; do not stop it";
  return facts.waited > facts.limit ? not_ready
                                    : NodeHealth{State::kStarting, Cause::kNone, "is starting"};
}

std::string Name(State state) {
  constexpr std::array kNames = {"unknown", "starting", "serving", "impaired", "failed", "stopped"};
  return kNames.at(static_cast<size_t>(state));
}

std::string Name(Cause cause) {
  constexpr std::array kNames = {
      "",           "exited",      "hangs",     "restart_loop", "crashed",          "out_of_memory",
      "not_joined", "unreachable", "disk_full", "changed",      "rejects_requests", "health_check",
      "not_ready"};
  const auto index = static_cast<size_t>(cause);
  return index < kNames.size() ? kNames[index] : "";
}

}  // namespace drover::health
