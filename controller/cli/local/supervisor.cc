#include "controller/cli/local/supervisor.h"

#include <netinet/in.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <optional>
#include <system_error>
#include <thread>
#include <utility>

#include "common/base/files.h"
#include "common/base/log.h"
#include "controller/cli/local/calls.h"
#include "controller/cli/local/programs.h"
#include "controller/cli/render/format.h"

namespace drover::cli::local {
namespace {

using std::chrono::steady_clock;

constexpr char kLogName[] = "supervisor";
constexpr Millis kDefaultIdleTime{60'000};
constexpr Millis kStartingTick{10};
constexpr Millis kRunningTick{250};
// A program that exits sooner has failed to start.
constexpr Millis kShortestRun{5'000};
constexpr int kFailuresToReport = 3;
constexpr Millis kRestartDelay{250};
constexpr Millis kStopPatience{30'000};
constexpr Millis kShortestCertificate{3'600'000};

// Returns `preferred` if it is free on loopback, else another free port, or 0.
uint16_t FreeLoopbackPort(uint16_t preferred) {
  const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const int on = 1;
  ::setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  address.sin_port = htons(preferred);
  socklen_t size = sizeof(address);
  auto* const generic = reinterpret_cast<sockaddr*>(&address);
  const bool bound = ::bind(fd, generic, size) == 0 && ::getsockname(fd, generic, &size) == 0;
  ::close(fd);
  if (bound) return ntohs(address.sin_port);
  return preferred == 0 ? uint16_t{0} : FreeLoopbackPort(0);
}

long NumberIn(const std::string& path) {
  return std::strtol(ReadFile(path).value_or("").c_str(), nullptr, 10);
}

// A program that runs for as long as NAME.lock is locked, whichever supervisor started it.
class Child {
 public:
  Child(const LocalState& state, const std::string& name) : base_(state.Path(name)) {}

  bool Runs() const { return Lock().status().code() == StatusCode::kAlreadyExists; }
  bool IsDue() const { return steady_clock::now() >= next_start_ && !Runs(); }
  bool KeepsFailing() const { return failures_ >= kFailuresToReport; }
  std::string Log() const { return base_ + ".log"; }

  // Counts a start, and delays the next one if starts follow each other closely.
  void CountAttempt() {
    const auto now = steady_clock::now();
    failures_ = now - next_start_ < kShortestRun ? std::min(failures_ + 1, 20) : 0;
    next_start_ = now + kRestartDelay * failures_;
  }

  Status Start(const Arguments& arguments, const ProcessVariables& variables) const {
    DROVER_ASSIGN_OR_RETURN(const FileLock lock, Lock());
    ::unlink(PidFile().c_str());
    DROVER_ASSIGN_OR_RETURN(const pid_t pid, StartDaemon(arguments, variables, Log(), lock.fd()));
    LogInfo(kLogName, "started " + base_ + ", pid " + std::to_string(pid));
    return WriteFileAtomically(PidFile(), std::to_string(pid) + "\n", 0600);
  }

  void Stop() const {
    const auto pid = static_cast<pid_t>(NumberIn(PidFile()));
    for (const int signal : {SIGTERM, SIGKILL}) {
      if (pid <= 1 || !Runs()) return;
      ::kill(pid, signal);
      const auto deadline = steady_clock::now() + kStopPatience;
      while (Runs() && steady_clock::now() < deadline) std::this_thread::sleep_for(kStartingTick);
    }
  }

 private:
  StatusOr<FileLock> Lock() const {
    return FileLock::Acquire(base_ + ".lock", FileLock::Mode::kExclusiveNoWait);
  }
  std::string PidFile() const { return base_ + ".pid"; }

  const std::string base_;
  steady_clock::time_point next_start_;
  int failures_ = 0;
};

class Supervisor {
 public:
  Supervisor(Environment& env, ProcessVariables variables)
      : env_(env),
        variables_(std::move(variables)),
        idle_time_(ParseDuration(env.variable("DROVER_LOCAL_IDLE")).value_or(kDefaultIdleTime)) {}

  void Run() {
    std::atomic<bool> stopping = false;
    const Interrupts::Scope scope(*env_.interrupts, [&stopping] { stopping = true; });
    while (!stopping && !HasBeenIdle()) {
      while (::waitpid(-1, nullptr, WNOHANG) > 0) {
      }
      if (controller_.IsDue()) Attempt(controller_, [this] { return StartController(); });
      if (connection_ == nullptr) connection_ = ConnectIfListening(state_);
      if (connection_ != nullptr && agent_.IsDue())
        Attempt(agent_, [this] { return StartAgent(); });
      const bool starting = connection_ == nullptr && !controller_.KeepsFailing();
      std::this_thread::sleep_for(starting ? kStartingTick : kRunningTick);
    }
    LogInfo(kLogName, stopping ? "stopping on a signal" : "stopping: idle");
    agent_.Stop();
    controller_.Stop();
  }

 private:
  void Attempt(Child& child, const auto& start) {
    child.CountAttempt();
    const std::string earlier = child.KeepsFailing() ? LogTail(child.Log()) : "";
    const Status status = start();
    if (!status.ok()) LogError(kLogName, Message(status));
    if (!child.KeepsFailing()) return;
    const std::string text =
        status.ok() ? child.Log() + " ends with:\n" + earlier : Message(status);
    WriteFileAtomically(state_.Path(kFailureFile), text, 0600).IgnoreError();
  }

  std::string Address() const {
    return "127.0.0.1:" + std::to_string(NumberIn(state_.Path("port")));
  }

  Status StartController() {
    connection_.reset();
    DROVER_ASSIGN_OR_RETURN(Arguments arguments, ControllerCommand(env_));
    const auto before = static_cast<uint16_t>(NumberIn(state_.Path("port")));
    const uint16_t port = FreeLoopbackPort(before);
    if (port == 0) return Unavailable("cannot listen on any port of 127.0.0.1");
    if (port != before) {
      agent_.Stop();
      DROVER_RETURN_IF_ERROR(WriteFileAtomically(state_.Path("port"), std::to_string(port), 0600));
    }
    // Keeps a fleet controller's settings out.
    const std::string config = state_.Path("controller.yaml");
    if (!IsFile(config)) {
      DROVER_RETURN_IF_ERROR(WriteFileAtomically(config, "control_group: root\n", 0600));
    }
    arguments.insert(arguments.end(),
                     {"--config", config, "--data-folder", state_.Path("controller"), "--socket",
                      state_.Socket(), "--listen", Address(), "--advertise", Address()});
    return controller_.Start(arguments, variables_);
  }

  // An agent renews its certificate only while it runs, so it often has expired by the next use.
  Status Enroll(Arguments agent) {
    using Fleet = v1::FleetService::Stub;
    const StatusOr<v1::Host> host = GetLocalHost(*connection_);
    if (host.ok()) {
      const bool valid =
          ToTime(host->certificate_ends()) > env_.clock->Now() + kShortestCertificate;
      const std::string identity =
          ReadFile(state_.AgentDirectory() + "/identity.json").value_or("");
      if (valid && identity.find(host->id()) != std::string::npos) return OkStatus();
      v1::RevokeHostRequest revoke;
      revoke.set_host(host->id());
      DROVER_RETURN_IF_ERROR(Ask(connection_->fleet(), &Fleet::RevokeHost, revoke).status());
    } else if (host.status().code() != StatusCode::kNotFound) {
      return host.status();
    }
    DROVER_ASSIGN_OR_RETURN(
        const v1::CreateJoinTokenResponse token,
        Ask(connection_->fleet(), &Fleet::CreateJoinToken, v1::CreateJoinTokenRequest()));
    ProcessVariables variables = variables_;
    variables["DROVER_JOIN_TOKEN"] = token.token();
    agent.insert(agent.end(), {"join", "--force", "--name", kLocalHost, Address()});
    DROVER_ASSIGN_OR_RETURN(const ProcessOutput joined, RunProcess(agent, variables));
    return joined.ok ? OkStatus() : Unavailable(joined.text);
  }

  Status StartAgent() {
    DROVER_ASSIGN_OR_RETURN(const std::string program, FindProgram(env_, "drover-agent"));
    Arguments arguments = {program, "--state-dir", state_.AgentDirectory()};
    DROVER_RETURN_IF_ERROR(Enroll(arguments));
    arguments.insert(arguments.end(), {"run", "--controller", Address()});
    ProcessVariables variables = SavedVariables(state_);
    variables.insert(variables_.begin(), variables_.end());
    return agent_.Start(arguments, variables);
  }

  StatusOr<std::vector<OpenWork>> ObserveWork() {
    if (connection_ == nullptr) return Unavailable("");
    StatusOr<std::vector<OpenWork>> work = ListOpenWork(*connection_);
    if (work.ok()) TrackDockerConfig(state_, !work->empty());
    return work;
  }

  // Its agent watches the disk, and the next agent would remove it.
  bool KeepsRehearsal() {
    if (connection_ == nullptr) return false;
    const auto all =
        Ask(connection_->fleet(), &v1::FleetService::Stub::ListHosts, v1::ListHostsRequest());
    return all.ok() && std::ranges::any_of(all->hosts(), [](const v1::Host& host) {
             return host.connected() && host.has_kept_rehearsal();
           });
  }

  // Once it returns true, new commands wait until this process has exited.
  bool HasBeenIdle() {
    const auto now = steady_clock::now();
    auto no_clients = FileLock::Acquire(state_.ClientsLock(), FileLock::Mode::kExclusiveNoWait);
    if (!no_clients.ok()) {
      // Also stops if the state directory was deleted.
      if (no_clients.status().code() != StatusCode::kAlreadyExists) return true;
      ObserveWork().IgnoreError();
      last_used_ = now;
      return false;
    }
    if (IsFile(state_.ActiveMarker())) {
      const auto work = ObserveWork();
      if (work.ok()) last_used_ = now;
      if (work.ok() && work->empty()) ForgetRollouts();
      // Without an answer the marker stays, but a controller that cannot start is given up.
      if (work.ok() || !controller_.KeepsFailing()) return false;
    }
    if (now - last_used_ >= idle_time_ && KeepsRehearsal()) last_used_ = now;
    if (now - last_used_ < idle_time_ && !IsFile(FleetIdentityPath(env_))) return false;
    exit_lock_.emplace(*std::move(no_clients));
    return true;
  }

  void ForgetRollouts() const {
    std::error_code error;
    std::filesystem::remove_all(state_.Passwords(), error);
    if (!error) std::filesystem::remove(state_.ActiveMarker(), error);
  }

  Environment& env_;
  const LocalState state_ = StateOf(env_);
  const ProcessVariables variables_;
  const Millis idle_time_;
  Child controller_{state_, "controller"};
  Child agent_{state_, "agent"};
  std::unique_ptr<Connection> connection_;
  steady_clock::time_point last_used_ = steady_clock::now();
  std::optional<FileLock> exit_lock_;
};

}  // namespace

LocalState StateOf(const Environment& env) {
  const std::string chosen = env.variable(kLocalDirectoryVariable);
  std::error_code ignored;
  return {chosen.empty() ? kLocalDirectory : std::filesystem::absolute(chosen, ignored).string()};
}

std::string FleetIdentityPath(const Environment& env) {
  const std::string chosen = env.variable("DROVER_AGENT_STATE_DIR");
  return (chosen.empty() ? kFleetAgentDirectory : chosen) + "/identity.json";
}

void RestartAgent(const LocalState& state) { Child(state, "agent").Stop(); }

void StopPrograms(const LocalState& state) {
  for (const char* name : {"supervisor", "agent", "controller"}) Child(state, name).Stop();
}

Exit Supervise(Environment& env) {
  if (::flock(kInheritedLock, LOCK_EX | LOCK_NB) != 0) {
    LogError(kLogName, "not started by drover: the supervisor's lock is missing");
    return Exit::kError;
  }
  const LocalState state = StateOf(env);
  StatusOr<ProcessVariables> variables = ChildVariables(env, state);
  if (!variables.ok()) {
    LogError(kLogName, Message(variables.status()));
    return Exit::kError;
  }
  // The agent gets that of the latest command.
  variables->erase("DOCKER_CONFIG");
  // The caller's umask must not decide the modes of the files that the agent restores.
  ::umask(022);
  WriteFileAtomically(state.Path("supervisor.pid"), std::to_string(::getpid()) + "\n", 0600)
      .IgnoreError();
  Supervisor(env, *std::move(variables)).Run();
  return Exit::kOk;
}

}  // namespace drover::cli::local
