#include "controller/cli/local/startup.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <sstream>
#include <system_error>
#include <thread>
#include <utility>

#include "common/base/files.h"
#include "common/base/protocol.h"
#include "controller/cli/local/calls.h"
#include "controller/cli/local/programs.h"
#include "controller/cli/local/supervisor.h"

namespace drover::cli::local {
namespace {

constexpr Millis kStartLimit{120'000};
// An agent notices a new policy within a second, and then asks Compose about the project.
constexpr Millis kReportLimit{10'000};
constexpr Millis kStartPoll{15};
// The supervisor takes the lock of the clients for moments.
constexpr Millis kOtherCommandLimit{5'000};
constexpr int kSupervisorStarts = 3;
// A socket's path has at most 107 bytes, and the agent has sockets in its subdirectory.
constexpr size_t kLongestStatePath = 72;

// In a scope of its own, the supervisor survives a logout that kills the session's processes.
Arguments InOwnScope(const Arguments& command, const ProcessVariables& variables) {
  const std::string program = FindInPath("systemd-run", variables.at("PATH"));
  std::error_code ignored;
  if (program.empty() || !std::filesystem::is_directory("/run/systemd/system", ignored)) {
    return command;
  }
  Arguments scoped = {program, "--scope", "--quiet", "--description=Drover single-host mode", "--"};
  scoped.insert(scoped.end(), command.begin(), command.end());
  return scoped;
}

// `starts` counts the attempts of this command. Only the first one uses systemd.
Status EnsureSupervisor(const Environment& env, const LocalState& state,
                        const ProcessVariables& variables, int& starts) {
  const auto lock =
      FileLock::Acquire(state.Path(kSupervisorLock), FileLock::Mode::kExclusiveNoWait);
  if (lock.status().code() == StatusCode::kAlreadyExists) return OkStatus();
  DROVER_RETURN_IF_ERROR(lock.status());
  const std::string log = state.Path("supervisor.log");
  if (++starts > kSupervisorStarts) {
    return Unavailable("the supervisor of single-host mode keeps exiting; " + log +
                       " ends with:\n" + LogTail(log));
  }
  const Arguments command = {env.executable, kSuperviseCommand, state.directory};
  return StartDaemon(starts == 1 ? InOwnScope(command, variables) : command, variables, log,
                     lock->fd())
      .status();
}

bool HasReported(const v1::Host& host, const std::set<std::string>& projects) {
  return std::ranges::all_of(projects, [&](const std::string& name) {
    return std::ranges::any_of(host.projects(), [&](const v1::HostProject& project) {
      return project.name() == name && project.services_size() > 0;
    });
  });
}

bool HasOtherVersion(Arguments program, const std::string& running) {
  program.emplace_back("--version");
  const StatusOr<ProcessOutput> installed = RunProcess(program, {});
  std::string name, version;
  if (installed.ok() && installed->ok) std::istringstream(installed->text) >> name >> version;
  return !version.empty() && version != running;
}

bool RunsReplacedPrograms(const Environment& env, const LocalState& state) {
  const std::unique_ptr<Connection> connection = ConnectIfListening(state);
  if (connection == nullptr) return false;
  const StatusOr<v1::GetControllerResponse> controller = GetLocalController(*connection);
  if (controller.ok() && !CanUseController(controller->protocol())) {
    const StatusOr<Arguments> installed = ControllerCommand(env);
    return installed.ok() && HasOtherVersion(*installed, controller->version());
  }
  const StatusOr<v1::Host> host = GetLocalHost(*connection);
  if (!host.ok() || !host->has_protocol_mismatch()) return false;
  const StatusOr<std::string> installed = FindProgram(env, "drover-agent");
  return installed.ok() && HasOtherVersion({*installed}, host->agent_version());
}

}  // namespace

Status StopOlderPrograms(const Environment& env, const LocalState& state) {
  const auto deadline = std::chrono::steady_clock::now() + kOtherCommandLimit;
  for (; RunsReplacedPrograms(env, state); std::this_thread::sleep_for(kStartPoll)) {
    const auto alone = FileLock::Acquire(state.ClientsLock(), FileLock::Mode::kExclusiveNoWait);
    if (alone.ok()) {
      StopPrograms(state);
      break;
    }
    if (alone.status().code() != StatusCode::kAlreadyExists) return alone.status();
    if (std::chrono::steady_clock::now() > deadline) {
      return FailedPrecondition(
          "another drover command still uses the older controller and agent: wait until it has "
          "ended, or interrupt it, and run this one again");
    }
  }
  return OkStatus();
}

StatusOr<FileLock> RegisterClient(const LocalState& state) {
  namespace fs = std::filesystem;
  const std::string remedy = std::string(": set ") + kLocalDirectoryVariable + " to another path";
  if (state.directory.size() > kLongestStatePath) {
    return InvalidArgument(state.directory + " is too long for the path of a socket" + remedy);
  }
  std::error_code error;
  fs::create_directories(state.directory, error);
  struct stat info {};
  if (error || ::stat(state.directory.c_str(), &info) != 0) {
    return Unavailable("cannot create " + state.directory + " (" + error.message() + ")" + remedy);
  }
  if (!fs::is_empty(state.directory, error) && !IsFile(state.ClientsLock())) {
    return FailedPrecondition(state.directory + " contains files that are not Drover's" + remedy);
  }
  if (info.st_uid != ::geteuid() || ::chmod(state.directory.c_str(), 0700) != 0) {
    return FailedPrecondition(state.directory + " is not owned by root" + remedy);
  }
  DROVER_ASSIGN_OR_RETURN(FileLock lock,
                          FileLock::Acquire(state.ClientsLock(), FileLock::Mode::kShared));
  DROVER_RETURN_IF_ERROR(WriteFileAtomically(state.ActiveMarker(), "", 0600));
  return lock;
}

StatusOr<std::unique_ptr<Connection>> StartAndConnect(const Environment& env,
                                                      const LocalState& state,
                                                      const ProcessVariables& variables,
                                                      const std::set<std::string>& projects) {
  DROVER_ASSIGN_OR_RETURN(const bool changed, SaveVariables(state, variables));
  if (changed) RestartAgent(state);
  ::unlink(state.Path(kFailureFile).c_str());
  const auto began = std::chrono::steady_clock::now();
  std::unique_ptr<Connection> connection;
  for (int starts = 0;; std::this_thread::sleep_for(kStartPoll)) {
    DROVER_RETURN_IF_ERROR(EnsureSupervisor(env, state, variables, starts));
    const auto waited = std::chrono::steady_clock::now() - began;
    if (connection == nullptr) connection = ConnectIfListening(state);
    if (connection != nullptr) {
      const StatusOr<v1::Host> host = GetLocalHost(*connection);
      if (host.ok() && host->connected() &&
          (HasReported(*host, projects) || waited > kReportLimit)) {
        return connection;
      }
      if (host.status().code() == StatusCode::kUnavailable) connection.reset();
    }
    if (const StatusOr<std::string> failure = ReadFile(state.Path(kFailureFile)); failure.ok()) {
      return Unavailable("single-host mode cannot start: " + *failure);
    }
    if (waited > kStartLimit) {
      return DeadlineExceeded("the local controller and agent did not start within " +
                              FormatDuration(kStartLimit) + "; see the logs in " + state.directory);
    }
  }
}

}  // namespace drover::cli::local
