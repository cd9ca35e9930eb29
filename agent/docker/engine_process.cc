#include "agent/docker/engine_process.h"

#include <cstdlib>
#include <filesystem>
#include <utility>

#include "common/base/files.h"

namespace drover::agent {

using std::chrono::steady_clock;

EngineProcess::EngineProcess(const std::string& socket_path, std::string proc, Millis ending)
    : pid_path_(std::filesystem::path(socket_path).replace_extension(".pid").string()),
      proc_(std::move(proc)),
      ending_(ending) {}

// By its name too: a number is soon another process's.
int EngineProcess::Living() const {
  const StatusOr<std::string> text = ReadFile(pid_path_, 64);
  const int pid = text.ok() ? std::atoi(text->c_str()) : 0;
  if (pid <= 0) return 0;
  const StatusOr<std::string> name = ReadFile(proc_ + "/" + std::to_string(pid) + "/comm", 64);
  return name.ok() && name->starts_with("dockerd") ? pid : 0;
}

Status EngineProcess::MayConnect() const {
  const std::lock_guard<std::mutex> lock(mutex_);
  if (!seen_) return OkStatus();
  const int pid = Living();
  if (pid == 0) {
    return Unavailable("The Docker Engine of this host was stopped (the process in " + pid_path_ +
                       " has exited); start it to continue");
  }
  if (pid == ending_pid_ && steady_clock::now() - broke_off_at_ < ending_) {
    return Unavailable(
        "The Docker Engine of this host closed the connection; it may be shutting down");
  }
  return OkStatus();
}

void EngineProcess::Answered() {
  const std::lock_guard<std::mutex> lock(mutex_);
  seen_ = seen_ || Living() != 0;
}

void EngineProcess::BrokeOff() {
  const std::lock_guard<std::mutex> lock(mutex_);
  ending_pid_ = Living();
  broke_off_at_ = steady_clock::now();
}

}  // namespace drover::agent
