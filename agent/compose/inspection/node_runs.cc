#include "agent/compose/inspection/node_runs.h"

#include <re2/re2.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <vector>

#include "agent/compose/containers/container_variable.h"
#include "agent/compose/containers/next_container.h"
#include "agent/compose/containers/temporary_container.h"
#include "agent/compose/inspection/taken_ports.h"
#include "agent/compose/project/outcome.h"
#include "agent/docker/listening_ports.h"
#include "common/base/words.h"
#include "common/health/node_log.h"
#include "common/health/node_verdict.h"

namespace drover::agent {
namespace {

using health::ContainsAny;

// Docker waits for at most a minute before a restart.
constexpr Millis kExitEventSpan{90'000};
// The Engine may record a start after the first output of the process.
constexpr Millis kStartRecordLag{1000};
constexpr Millis kShortestRunPoll{1000}, kLongestRunPoll{60'000};
constexpr int kAgePerRunPoll = 30;
// For a node that logs neither a join nor a fault, as at the level WARN.
constexpr Millis kLongestJoinWatch = std::chrono::minutes(10);
// For all reads of one container's log, and how long reports avoid logs after that was too short.
constexpr Millis kRunLogTimeout{2000}, kRunLogPause{5000};
constexpr size_t kMostCachedRuns = 1024;
constexpr size_t kLinesForCause = 60;
constexpr uint64_t kFullDiskBytes = uint64_t{16} << 20;
constexpr int kExitKilled = 137, kExitTerminated = 143, kExitCouldNotStart = 128;

bool HasProcess(const ContainerDetail& container) {
  return container.state == "running" || container.state == "paused";
}

// By name only, because any other mount may be on a file server that does not answer.
const ContainerMount* DataMountOf(const ContainerDetail& container) {
  const std::filesystem::path home = "/usr/share/opensearch";
  if (const std::string set = ContainerVariable(container, "path.data"); !set.empty())
    return MountAt(container.mounts, CleanPath(home / set));
  for (const ContainerMount& mount : container.mounts) {
    const std::string& path = mount.destination;
    if (path.ends_with("opensearch/data") || path.ends_with("indexer/data") ||
        path == "/var/lib/opensearch" || path == "/var/lib/wazuh-indexer" ||
        path == "/bitnami/opensearch") {
      return &mount;
    }
  }
  return MountAt(container.mounts, home / "data");
}

bool IsDataDiskFull(const ContainerDetail& container) {
  const ContainerMount* mount = DataMountOf(container);
  return mount != nullptr && UsableBytes(mount->source).value_or(kFullDiskBytes) < kFullDiskBytes;
}

std::optional<std::set<int>> OwnPorts(const std::string& proc, const ContainerDetail& container) {
  const std::string& mode = container.network_mode;
  if (mode == "host" || mode.starts_with("container:") || mode.starts_with("ns:"))
    return std::nullopt;
  const auto ports = ListeningPorts(proc, container);
  if (!ports.ok()) return std::nullopt;
  return std::set<int>(ports->begin(), ports->end());
}

bool HasHttpPort(const ContainerDetail& container, const std::optional<std::set<int>>& ports) {
  const long set = std::strtol(ContainerVariable(container, "http.port").c_str(), nullptr, 10);
  return ports && std::ranges::any_of(
                      *ports, [set](int port) { return port == set || health::IsHttpPort(port); });
}

std::string ShowableCause(const ContainerDetail& container, const std::vector<std::string>& log) {
  return ValidUtf8(health::RootCause(ShowableMessages(container, log, kLinesForCause)));
}

bool MaySucceedLater(const Status& status) {
  return status.code() == StatusCode::kDeadlineExceeded ||
         status.code() == StatusCode::kUnavailable;
}

// The entrypoint of the official images before 1.3.7, and from 2.0 to 2.4, logs the exit code and
// then returns 0. This also removes its last lines, which are no cause of the exit.
int TakeLoggedExitCode(std::vector<std::string>* log) {
  int code = 0;
  const auto is_exit = [&code](const std::string& line) {
    return RE2::FullMatch(line, R"(OpenSearch exited with code (\d{1,3})\s*)", &code);
  };
  log->erase(std::ranges::find_if(*log, is_exit), log->end());
  return code;
}

}  // namespace

bool LooksLikeNode(const ContainerDetail& container) {
  std::string image = container.image.substr(container.image.rfind('/') + 1);
  image.resize(std::min(image.size(), image.find_first_of(":@")));
  if (ContainsAny(ContainerVariable(container, "JAVA_HOME"), {"opensearch", "indexer"}))
    return true;
  if (image.ends_with("opensearch") || image.ends_with("indexer")) return true;
  // These often share a file of variables with the nodes.
  if (ContainsAny(image, {"dashboard", "kibana", "logstash", "exporter", "benchmark"}))
    return false;
  const auto is_node_variable = [](const std::string& entry) {
    return entry.starts_with("discovery.") || entry.starts_with("node.name=") ||
           entry.starts_with("cluster.name=") || entry.starts_with("OPENSEARCH_JAVA_OPTS=");
  };
  const auto is_node_mount = [](const ContainerMount& mount) {
    return ContainsAny(mount.destination + "/",
                       {"/share/opensearch/", "/lib/opensearch/", "/bitnami/opensearch/",
                        "opensearch/data/", "/wazuh-indexer/", "indexer/data/"});
  };
  return image.starts_with("opensearch") ||
         std::ranges::any_of(container.environment, is_node_variable) ||
         std::ranges::any_of(container.mounts, is_node_mount);
}

std::optional<uint64_t> UsableBytes(const std::string& directory) {
  struct statvfs disk {};
  if (::statvfs(directory.c_str(), &disk) != 0 || disk.f_blocks == 0) return std::nullopt;
  const bool lacks_inodes = disk.f_files > 0 && disk.f_favail == 0;
  return lacks_inodes ? 0 : disk.f_bavail * disk.f_frsize;
}

LastExit ReadLastExit(Engine* engine, const ContainerDetail& container) {
  if (!HasProcess(container)) {
    // After a start that failed, the Engine keeps the exit code of the stop before it.
    const bool is_outdated = !container.error.empty() && (container.exit_code == kExitTerminated ||
                                                          container.exit_code == kExitKilled);
    return {is_outdated ? kExitCouldNotStart : container.exit_code, container.oom_killed,
            container.started_at};
  }
  LastExit last;
  if (container.restart_count == 0) return last;
  // The Engine resets the exit code and the out-of-memory flag at each restart.
  const auto events =
      engine->PastEvents(container.id, container.started_at - kExitEventSpan, container.started_at);
  LastExit run;
  for (EngineEvent& event : events.value_or(std::vector<EngineEvent>())) {
    if (event.action == "start") run = {.started_at = event.time};
    if (event.action == "oom") run.oom_killed = true;
    if (event.action == "die")
      run.code = static_cast<int>(std::strtol(event.attributes["exitCode"].c_str(), nullptr, 10));
    if (run.code || run.oom_killed) last = run;
  }
  return last;
}

bool NodeRuns::Entry::IsOf(const ContainerDetail& container) const {
  return started_at == container.started_at && finished_at == container.finished_at &&
         has_process == HasProcess(container) && error == container.error;
}

bool NodeRuns::Entry::IsComplete() const {
  return exit_is_read && ((run.started && !awaits_join) || !has_process);
}

bool NodeRuns::Entry::IsDue(Time now) const {
  const Millis age = std::chrono::duration_cast<Millis>(read_at - started_at);
  const Millis pause = std::clamp(age / kAgePerRunPoll, kShortestRunPoll, kLongestRunPoll);
  return !IsComplete() && (now >= read_at + pause || now < read_at);
}

// `before` is about an earlier state of the container, and may know what the Engine has forgotten.
NodeRuns::Entry NodeRuns::NewEntry(const ContainerDetail& container, const Entry& before) const {
  Entry entry{container.started_at, container.finished_at, HasProcess(container), container.error};
  entry.run.started_before = before.run.started || before.run.started_before;
  const bool has_exited = entry.has_process ? container.restart_count > 0
                                            : container.state != "created" || !entry.error.empty();
  entry.exit_is_read = !has_exited;
  if (!has_exited) return entry;
  const bool saw_exit = entry.has_process && !before.has_process && before.run.last_exit_code &&
                        before.finished_at == container.finished_at;
  const LastExit last =
      saw_exit ? LastExit{before.run.last_exit_code, before.run.last_oom_killed, before.started_at}
               : ReadLastExit(parts_.engine, container);
  entry.run.last_exit_code = last.code;
  entry.run.last_oom_killed = last.oom_killed;
  entry.exited_run_start = std::max(last.started_at, before.started_at);
  if (saw_exit) {
    entry.exit_cause = before.exit_cause;
    entry.exit_is_read = before.exit_is_read;
  } else if (!entry.has_process && !entry.error.empty()) {
    entry.exit_is_read = true;  // the start failed, so the log is of an earlier run
  } else if (container.restart_count > 0 && !entry.run.started_before) {
    entry.exit_cause = before.exit_cause;  // a restart loop may be stopped before its next error
  }
  return entry;
}

Status NodeRuns::ReadExit(const ContainerDetail& container, SteadyTime deadline,
                          Entry* entry) const {
  using Log = std::vector<std::string>;
  Log present;
  if (entry->has_process) {
    DROVER_ASSIGN_OR_RETURN(present,
                            ReadRawLog(parts_.engine, container, container.started_at, deadline));
  }
  const auto until_exit = [&](Time since) {
    StatusOr<Log> log = ReadRawLog(parts_.engine, container, since, deadline);
    if (log.ok()) log->resize(log->size() - std::min(log->size(), present.size()));
    return log;
  };
  const Time since = entry->exited_run_start;
  DROVER_ASSIGN_OR_RETURN(Log log, until_exit(since));
  if (log.empty() && since != Time{}) {
    DROVER_ASSIGN_OR_RETURN(log, until_exit(since - kStartRecordLag));
  }
  if (entry->run.last_exit_code == 0) entry->run.last_exit_code = TakeLoggedExitCode(&log);
  if (entry->run.last_exit_code != kExitTerminated || health::HasFatalError(log))
    entry->exit_cause = ShowableCause(container, log);
  if (!entry->has_process) entry->run.fatal_error = health::HasFatalError(log);
  if (entry->run.started_before) return OkStatus();
  if (!health::LogsStart(log) && since != Time{}) {
    DROVER_ASSIGN_OR_RETURN(log, until_exit(Time{}));
  }
  entry->run.started_before = health::LogsStart(log);
  return OkStatus();
}

Status NodeRuns::ReadStart(const ContainerDetail& container, SteadyTime deadline,
                           Entry* entry) const {
  health::NodeRun* run = &entry->run;
  if (!run->started) {
    run->listening_ports = OwnPorts(parts_.proc, container);
    run->started = HasHttpPort(container, run->listening_ports);
  }
  const auto read = ReadRawLog(parts_.engine, container, container.started_at, deadline);
  entry->awaits_join = MaySucceedLater(read.status());
  DROVER_ASSIGN_OR_RETURN(const auto log, read);
  const std::optional<std::string> fault = health::JoinFault(log);
  run->join_fault = Joined(ShowableMessages(container, {fault.value_or("")}, 2), "");
  entry->awaits_join =
      fault && (!fault->empty() || entry->read_at - container.started_at < kLongestJoinWatch);
  if (run->started) return OkStatus();
  if (health::HasFatalError(log)) {
    run->fatal_error = true;
    run->root_cause = ShowableCause(container, log);
  } else if (health::LogsStart(log)) {
    run->started = true;
    // Again, because a port is missing only if it is closed after that line and before a shutdown.
    run->listening_ports = OwnPorts(parts_.proc, container);
    if (health::LogsShutdown(log)) run->listening_ports.reset();
  }
  return OkStatus();
}

void NodeRuns::Refresh(const ContainerDetail& container, bool fresh, Entry* entry) {
  entry->read_at = parts_.clock->Now();
  const SteadyTime now = std::chrono::steady_clock::now();
  const bool reads_log = fresh || now >= logs_paused_until_.load();
  const SteadyTime deadline = reads_log ? now + kRunLogTimeout : now;
  health::NodeRun& run = entry->run;
  Status read;
  if (entry->has_process && (!run.started || entry->awaits_join))
    read = ReadStart(container, deadline, entry);
  if (!entry->exit_is_read && !MaySucceedLater(read)) {
    read = ReadExit(container, deadline, entry);
    entry->exit_is_read = !MaySucceedLater(read);
  }
  if (run.started) run.fatal_error = false;
  if (!run.fatal_error || !entry->has_process) run.root_cause = entry->exit_cause;
  if (reads_log && read.code() == StatusCode::kDeadlineExceeded)
    logs_paused_until_ = std::chrono::steady_clock::now() + kRunLogPause;
}

// The lock is not held while the Engine is asked.
health::NodeRun NodeRuns::Update(const ContainerDetail& container, bool fresh) {
  std::unique_lock lock(mutex_);
  const auto found = entries_.find(container.id);
  const bool is_known = found != entries_.end() && found->second.IsOf(container);
  Entry entry = found == entries_.end() ? Entry() : found->second;
  if (is_known) found->second.used = ++uses_;
  if (is_known && (fresh ? entry.IsComplete() : !entry.IsDue(parts_.clock->Now())))
    return entry.run;
  lock.unlock();
  if (!is_known) entry = NewEntry(container, entry);
  Refresh(container, fresh, &entry);
  lock.lock();
  Entry& stored = entries_[container.id];
  if (stored.used > 0 && stored.IsOf(container)) {
    // Another thread may have seen more meanwhile.
    if (!entry.run.started &&
        (stored.run.started || (stored.run.fatal_error && !entry.run.fatal_error)))
      return stored.run;
    if (stored.run != entry.run) changed_ = true;
  }
  entry.used = ++uses_;
  stored = entry;
  if (entries_.size() > kMostCachedRuns) {
    entries_.erase(
        std::ranges::min_element(entries_, {}, [](const auto& one) { return one.second.used; }));
  }
  return entry.run;
}

health::NodeRun NodeRuns::Read(const ContainerDetail& container, bool fresh) {
  health::NodeRun run = Update(container, fresh);
  run.disk_full = IsDataDiskFull(container);
  if (!HasProcess(container) && !container.error.empty())
    run.root_cause = DescribeStartError(parts_.engine, container);
  return run;
}

bool NodeRuns::Poll() {
  std::multimap<Time, std::string> due;  // whichever has waited longest comes first
  {
    const std::lock_guard lock(mutex_);
    for (const auto& [id, entry] : entries_) {
      if (entry.IsDue(parts_.clock->Now())) due.emplace(entry.read_at, id);
    }
  }
  const SteadyTime until = std::chrono::steady_clock::now() + kShortestRunPoll;
  for (const auto& [read_at, id] : due) {
    const SteadyTime now = std::chrono::steady_clock::now();
    if (now > until || now < logs_paused_until_.load()) break;
    const StatusOr<ContainerDetail> container = parts_.engine->InspectContainer(id);
    if (container.ok()) {
      Update(*container, /*fresh=*/false);
    } else if (container.status().code() == StatusCode::kNotFound) {
      const std::lock_guard lock(mutex_);
      entries_.erase(id);
    }
  }
  if (dashboards_.Poll()) changed_ = true;
  return changed_.exchange(false);
}

}  // namespace drover::agent
