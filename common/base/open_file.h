// A file descriptor that is closed with its object.
#ifndef DROVER_COMMON_BASE_OPEN_FILE_H_
#define DROVER_COMMON_BASE_OPEN_FILE_H_

#include <unistd.h>

#include <utility>

namespace drover {

class OpenFile {
 public:
  explicit OpenFile(int fd) : fd_(fd) {}
  ~OpenFile() {
    if (fd_ >= 0) ::close(fd_);
  }
  OpenFile(OpenFile&& other) noexcept : fd_(other.Release()) {}
  OpenFile& operator=(OpenFile&& other) noexcept {
    std::swap(fd_, other.fd_);
    return *this;
  }
  OpenFile(const OpenFile&) = delete;
  OpenFile& operator=(const OpenFile&) = delete;

  // Negative if nothing is open.
  int get() const { return fd_; }
  int Release() { return std::exchange(fd_, -1); }

 private:
  int fd_;
};

}  // namespace drover

#endif  // DROVER_COMMON_BASE_OPEN_FILE_H_
