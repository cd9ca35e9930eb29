#include "common/base/local_state.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

namespace drover {

StatusOr<FileLock> FileLock::Acquire(const std::string& path, Mode mode) {
  FileLock lock(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (lock.fd_ < 0) return Unavailable("cannot open " + path + ": " + std::strerror(errno));
  const int operation =
      (mode == Mode::kShared ? LOCK_SH : LOCK_EX) | (mode == Mode::kExclusiveNoWait ? LOCK_NB : 0);
  while (::flock(lock.fd_, operation) != 0) {
    if (errno == EWOULDBLOCK) return AlreadyExists(path + " is locked");
    if (errno != EINTR) return Unavailable("cannot lock " + path + ": " + std::strerror(errno));
  }
  return lock;
}

FileLock::~FileLock() {
  if (fd_ >= 0) ::close(fd_);
}

}  // namespace drover
