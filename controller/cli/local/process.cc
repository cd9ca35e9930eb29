#include "controller/cli/local/process.h"

#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdint>
#include <cstring>
#include <filesystem>
#include <functional>
#include <system_error>

#include "common/base/files.h"
#include "common/base/log_file.h"

namespace drover::cli::local {
namespace {

constexpr size_t kLargestOutput = size_t{1024} * 1024;
constexpr int kTailLines = 3;

std::vector<char*> PointersTo(std::vector<std::string>& words) {
  std::vector<char*> pointers;
  pointers.reserve(words.size() + 1);
  for (std::string& word : words) pointers.push_back(word.data());
  pointers.push_back(nullptr);
  return pointers;
}

StatusOr<pid_t> SpawnProcess(Arguments arguments, const ProcessVariables& variables, int flags,
                             const std::function<void(posix_spawn_file_actions_t*)>& add_actions,
                             int input = -1) {
  std::vector<std::string> environment;
  for (const auto& [name, value] : variables) environment.push_back(name + "=" + value);
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  if (input >= 0) posix_spawn_file_actions_adddup2(&actions, input, STDIN_FILENO);
  add_actions(&actions);
  if (input < 0) posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  posix_spawn_file_actions_adddup2(&actions, STDOUT_FILENO, STDERR_FILENO);
  posix_spawn_file_actions_addclosefrom_np(&actions, kInheritedLock + 1);
  // This program blocks the signals that end a process.
  sigset_t none;
  sigemptyset(&none);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  posix_spawnattr_setsigmask(&attributes, &none);
  posix_spawnattr_setflags(&attributes, static_cast<short>(POSIX_SPAWN_SETSIGMASK | flags));
  pid_t pid = 0;
  const int error = posix_spawn(&pid, arguments.front().c_str(), &actions, &attributes,
                                PointersTo(arguments).data(), PointersTo(environment).data());
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&actions);
  if (error == 0) return pid;
  return Unavailable("cannot run " + arguments.front() + ": " + std::strerror(error));
}

}  // namespace

StatusOr<ProcessOutput> RunProcess(const Arguments& arguments, const ProcessVariables& variables) {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) {
    return Unavailable(std::string("cannot create a pipe: ") + std::strerror(errno));
  }
  const StatusOr<pid_t> pid = SpawnProcess(arguments, variables, 0, [&](auto* actions) {
    posix_spawn_file_actions_adddup2(actions, ends[1], STDOUT_FILENO);
    posix_spawn_file_actions_addclose(actions, kInheritedLock);
  });
  ::close(ends[1]);
  ProcessOutput output;
  std::array<char, 4096> buffer{};
  while (output.text.size() < kLargestOutput) {
    const ssize_t count = ::read(ends[0], buffer.data(), buffer.size());
    if (count > 0) output.text.append(buffer.data(), static_cast<size_t>(count));
    if (count == 0 || (count < 0 && errno != EINTR)) break;
  }
  ::close(ends[0]);
  DROVER_RETURN_IF_ERROR(pid.status());
  int status = -1;
  while (::waitpid(*pid, &status, 0) < 0 && errno == EINTR) {
  }
  output.ok = status == 0;
  while (output.text.ends_with('\n')) output.text.pop_back();
  return output;
}

StatusOr<pid_t> StartPiped(const Arguments& arguments, const ProcessVariables& variables, int input,
                           int output, bool keeps_terminal) {
  const auto redirect = [output](auto* actions) {
    posix_spawn_file_actions_adddup2(actions, output, STDOUT_FILENO);
    posix_spawn_file_actions_addclose(actions, kInheritedLock);
  };
  return SpawnProcess(arguments, variables, keeps_terminal ? 0 : POSIX_SPAWN_SETSID, redirect,
                      input);
}

StatusOr<pid_t> StartDaemon(const Arguments& arguments, const ProcessVariables& variables,
                            const std::string& log, int lock) {
  std::error_code error;
  // A program that keeps failing before its first log entry never rotates the file itself.
  if (std::filesystem::file_size(log, error) > kMaxLogFileBytes && !error) {
    std::filesystem::rename(log, std::filesystem::path(log).replace_extension(".1.log"), error);
  }
  ProcessVariables with_log = variables;
  with_log[kLogFileVariable] = log;
  return SpawnProcess(arguments, with_log, POSIX_SPAWN_SETSID, [&](auto* actions) {
    posix_spawn_file_actions_adddup2(actions, lock, kInheritedLock);
    posix_spawn_file_actions_addopen(actions, STDOUT_FILENO, log.c_str(),
                                     O_WRONLY | O_CREAT | O_APPEND, 0600);
    posix_spawn_file_actions_addchdir_np(actions, "/");
  });
}

std::string LogTail(const std::string& log) {
  std::string text = ReadFile(log).value_or("");
  while (text.ends_with('\n')) text.pop_back();
  size_t start = text.size();
  for (int line = 0; line < kTailLines; ++line) {
    start = start == 0 ? std::string::npos : text.rfind('\n', start - 1);
    if (start == std::string::npos) return text;
  }
  return text.substr(start + 1);
}

}  // namespace drover::cli::local
