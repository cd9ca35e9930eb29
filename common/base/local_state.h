// The state directory of single-host mode, which `drover` and `drover-agent` both use.
#ifndef DROVER_COMMON_BASE_LOCAL_STATE_H_
#define DROVER_COMMON_BASE_LOCAL_STATE_H_

#include <string>
#include <utility>

#include "common/base/status.h"

namespace drover {

inline constexpr char kLocalDirectory[] = "/var/lib/drover-local";
inline constexpr char kLocalDirectoryVariable[] = "DROVER_LOCAL_DIR";
// The name under which the local agent is enrolled.
inline constexpr char kLocalHost[] = "localhost";
// The state directory of an agent that belongs to a fleet.
inline constexpr char kFleetAgentDirectory[] = "/var/lib/drover-agent";

struct LocalState {
  std::string directory;  // absolute

  std::string Path(const std::string& name) const { return directory + "/" + name; }
  // Each running command holds a shared lock on this file.
  std::string ClientsLock() const { return Path("clients.lock"); }
  // Exists from the start of a command until the supervisor has seen that no rollout is open.
  std::string ActiveMarker() const { return Path("active"); }
  std::string AgentDirectory() const { return Path("agent"); }
  std::string Policy() const { return Path("policy.yaml"); }
  std::string Clusters() const { return Path("clusters"); }
  std::string Passwords() const { return Path("passwords"); }
  std::string Socket() const { return Path("control.sock"); }
};

// An flock(2) lock. It lasts until this object and all copies of its descriptor are gone.
class FileLock {
 public:
  enum class Mode { kShared, kExclusive, kExclusiveNoWait };

  // Creates the file if needed. ALREADY_EXISTS if kExclusiveNoWait finds it locked.
  static StatusOr<FileLock> Acquire(const std::string& path, Mode mode);

  FileLock(FileLock&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  FileLock& operator=(FileLock&& other) noexcept {
    std::swap(fd_, other.fd_);
    return *this;
  }
  ~FileLock();

  int fd() const { return fd_; }

 private:
  explicit FileLock(int fd) : fd_(fd) {}

  int fd_;
};

}  // namespace drover

#endif  // DROVER_COMMON_BASE_LOCAL_STATE_H_
