#include "controller/lifecycle/restart.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <system_error>

#include "common/base/log.h"

namespace drover::lifecycle {
namespace {

constexpr char kSuccessorFlag[] = "--successor=";

// Libraries open some without this flag, and a socket that lived on would still deliver its
// request.
void CloseDescriptorsOnExec() {
  std::error_code error;
  for (std::filesystem::directory_iterator entry("/proc/self/fd", error), end;
       !error && entry != end; entry.increment(error)) {
    const auto fd = static_cast<int>(std::strtol(entry->path().filename().c_str(), nullptr, 10));
    if (fd > STDERR_FILENO) ::fcntl(fd, F_SETFD, FD_CLOEXEC);
  }
}

}  // namespace

Restarter::Restarter(int argc, const char* const* argv) {
  std::error_code error;
  program_ = std::filesystem::read_symlink("/proc/self/exe", error);
  for (int i = 0; i < argc; ++i) {
    const std::string argument = argv[i];
    if (argument.starts_with("--take-over") || argument.starts_with("--replace-lost-ca") ||
        argument.starts_with(kSuccessorFlag)) {
      continue;
    }
    arguments_.push_back(argument);
  }
}

void Restarter::Restart(const std::string& reason, const std::string& successor) const {
  if (disabled_) return;
  LogWarning("controller", "restarting: " + reason);
  std::vector<std::string> arguments = arguments_;
  if (!successor.empty()) arguments.push_back(kSuccessorFlag + successor);
  std::vector<char*> argv;
  argv.reserve(arguments.size() + 1);
  for (std::string& argument : arguments) argv.push_back(argument.data());
  argv.push_back(nullptr);
  CloseDescriptorsOnExec();
  ::execv(program_.c_str(), argv.data());
  LogError("controller", "cannot run " + program_ + ": " + std::strerror(errno));
  std::_Exit(1);
}

}  // namespace drover::lifecycle
