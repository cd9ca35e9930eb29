#include "common/tunnel/pump.h"

#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <utility>

#include "common/tunnel/protocol.h"

namespace drover::tunnel {
namespace {

bool WouldBlock(ssize_t result) { return result < 0 && (errno == EAGAIN || errno == EINTR); }

}  // namespace

Pump::Pump(IoLoop& loop, OpenFile socket) : socket_(loop, std::move(socket)) {}

void Pump::ReadSocket() {
  std::array<char, kMaxChunkBytes> buffer;
  const ssize_t count = ::recv(socket_.fd(), buffer.data(), buffer.size(), MSG_DONTWAIT);
  if (WouldBlock(count)) {
    socket_.WhenReadable([self = shared_from_this()] { self->ReadSocket(); });
  } else if (count > 0) {
    WriteStream(std::string(buffer.data(), static_cast<size_t>(count)));
  } else {
    OnSocketEnd();
  }
}

void Pump::WriteSocket(std::string data) {
  unwritten_ = std::move(data);
  Flush();
}

void Pump::Flush() {
  while (!unwritten_.empty()) {
    if (!MayWriteSocket()) return;
    const ssize_t count =
        ::send(socket_.fd(), unwritten_.data(), unwritten_.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    if (WouldBlock(count)) {
      socket_.WhenWritable([self = shared_from_this()] { self->Flush(); });
      return;
    }
    unwritten_.erase(0, count < 0 ? std::string::npos : static_cast<size_t>(count));
  }
  unwritten_.shrink_to_fit();
  ReadStream();
}

}  // namespace drover::tunnel
