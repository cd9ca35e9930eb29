#include "controller/cli/host_add/remote_shell.h"

#include <fcntl.h>
#include <poll.h>
#include <re2/re2.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <utility>

#include "common/base/words.h"
#include "common/crypto/crypto.h"
#include "controller/cli/host_add/embedded.h"

namespace drover::cli::host_add {
namespace {

// Longer than systemd takes to give up on a stop and a start.
constexpr Millis kRemoteStepPatience{150'000};
constexpr size_t kLargestAnswer = size_t{4} * 1024 * 1024;
constexpr int kInterruptCheckMillis = 100;

std::string ForLoader(const std::string& script) {
  return std::to_string(script.size()) + "\n" + script;
}

}  // namespace

std::string FileHeader(const std::string& bytes) {
  return std::to_string(bytes.size()) + " " + crypto::Sha256Hex(bytes) + "\n";
}

Status RemoteShell::Spawn(const SshProgram& ssh, const std::string& destination, bool may_prompt) {
  Close();
  // Unlike a pipe, a socket can be written to without the risk of SIGPIPE.
  std::array<int, 2> in{-1, -1}, out{-1, -1};
  const bool created = ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, in.data()) == 0 &&
                       ::pipe2(out.data(), O_CLOEXEC) == 0;
  const OpenFile its_input(in[0]), its_output(out[1]);
  input_ = OpenFile(in[1]);
  output_ = OpenFile(out[0]);
  if (!created) return Unavailable(std::string("cannot run ssh: ") + std::strerror(errno));
  // BatchMode does not apply to a jump host, so the terminal is taken away too.
  DROVER_ASSIGN_OR_RETURN(pid_, local::StartPiped(SshArguments(ssh, destination, may_prompt),
                                                  ssh.variables, in[0], out[1], may_prompt));
  return OkStatus();
}

void RemoteShell::Close() {
  input_ = OpenFile(-1);
  output_ = OpenFile(-1);
  if (pid_ == 0) return;
  ::kill(pid_, SIGTERM);
  ::waitpid(std::exchange(pid_, 0), nullptr, 0);
}

bool RemoteShell::HasExited() const {
  siginfo_t info{};
  return ::waitid(P_PID, static_cast<id_t>(pid_), &info, WEXITED | WNOHANG | WNOWAIT) != 0 ||
         info.si_pid != 0;
}

StatusOr<std::string> RemoteShell::Exchange(std::string_view first, std::string_view second,
                                            Millis patience) {
  static const RE2 kMarker("@drover:(\\w+)\n", RE2::Latin1);
  received_.clear();
  auto deadline = std::chrono::steady_clock::now() + patience;
  while (!interrupted_) {
    if (std::chrono::steady_clock::now() > deadline)
      return DeadlineExceeded("no answer within " + FormatDuration(patience));
    if (first.empty()) std::swap(first, second);
    // A ProxyCommand or ControlPersist can keep the pipe open after ssh has exited.
    const bool exited = HasExited();
    std::array<pollfd, 2> ends{
        {{output_.get(), POLLIN, 0}, {first.empty() ? -1 : input_.get(), POLLOUT, 0}}};
    ::poll(ends.data(), ends.size(), kInterruptCheckMillis);
    if (ends[1].revents != 0) {
      const ssize_t sent =
          ::send(input_.get(), first.data(), first.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
      if (sent < 0 && errno != EAGAIN) first = second = {};  // the output says why
      if (sent > 0) first.remove_prefix(static_cast<size_t>(sent));
      deadline = std::chrono::steady_clock::now() + patience;
    }
    if (ends[0].revents == 0 && !exited) continue;
    std::array<char, 65536> buffer{};
    const ssize_t count =
        ends[0].revents == 0 ? 0 : ::read(output_.get(), buffer.data(), buffer.size());
    if (count <= 0) {
      std::string cause = LastLineOf(received_);
      RE2::Replace(&cause, "^drover-agent: ", "");
      return Aborted(cause.empty() ? "the SSH connection was lost" : cause);
    }
    received_.append(buffer.data(), static_cast<size_t>(count));
    if (std::string word; RE2::PartialMatch(received_, kMarker, &word)) return word;
    if (received_.size() > kLargestAnswer) return Unavailable("it printed more than 4 MiB");
  }
  return MakeStatus(StatusCode::kCancelled, "interrupted");
}

Values RemoteShell::Answer() const { return SplitAssignments(received_); }

Status RemoteShell::Open(const SshProgram& ssh, const std::string& destination, bool may_prompt,
                         Millis patience) {
  DROVER_RETURN_IF_ERROR(Spawn(ssh, destination, may_prompt));
  Status login = Exchange({}, {}, patience).status();
  if (login.ok()) return BecomeRoot(ForLoader(kBecomeRootScript));
  Close();
  if (login.code() == StatusCode::kCancelled) return login;
  return ExplainSshFailure(ssh, destination,
                           login.code() == StatusCode::kAborted ? received_ : Message(login));
}

Status RemoteShell::SendPassword(const std::string& password) {
  return BecomeRoot(password + "\n");
}

Status RemoteShell::BecomeRoot(const std::string& input) {
  const StatusOr<std::string> word = Exchange(input, {}, kRemoteStepPatience);
  wants_password_ = word.value_or("") == "password";
  if (!word.ok()) {
    return PermissionDenied("cannot become root (" + Message(word.status()) +
                            "): log in as root, or as a user who may run any command with sudo");
  }
  if (client_address_.empty()) client_address_ = Answer()["client"];
  if (wants_password_) return OkStatus();
  return Exchange(ForLoader(kStepsScript), {}, kRemoteStepPatience).status();
}

StatusOr<Values> RemoteShell::Run(const std::string& step, const std::string& lines,
                                  std::string_view bytes) {
  DROVER_RETURN_IF_ERROR(Exchange(step + "\n" + lines, bytes, kRemoteStepPatience).status());
  return Answer();
}

}  // namespace drover::cli::host_add
