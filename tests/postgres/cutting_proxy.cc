#include "tests/postgres/cutting_proxy.h"

#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <stdexcept>
#include <utility>

namespace drover::testing {
namespace {

// `attach` is bind or connect.
int UnixSocket(const std::string& directory, int (*attach)(int, const sockaddr*, socklen_t)) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  (directory + "/.s.PGSQL.5432").copy(address.sun_path, sizeof(address.sun_path) - 1);
  const int fd = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (attach(fd, reinterpret_cast<const sockaddr*>(&address), sizeof(address)) == 0) return fd;
  throw std::runtime_error("no socket in " + directory);
}

bool Receive(int fd, std::string* buffer) {
  std::array<char, 65'536> bytes{};
  const ssize_t size = ::recv(fd, bytes.data(), bytes.size(), 0);
  if (size > 0) buffer->append(bytes.data(), static_cast<size_t>(size));
  return size > 0;
}

// 0 if the first message is incomplete. Only the startup message has no type byte.
size_t MessageSize(const std::string& buffer, bool has_type) {
  const size_t start = has_type ? 1 : 0;
  if (buffer.size() < start + 4) return 0;
  size_t length = 0;
  for (const char byte : buffer.substr(start, 4))
    length = length << 8 | static_cast<unsigned char>(byte);
  return buffer.size() < start + length ? 0 : start + length;
}

}  // namespace

CuttingProxy::CuttingProxy(std::string server_directory)
    : server_directory_(std::move(server_directory)), listener_(UnixSocket(directory(), ::bind)) {
  ::listen(listener_, 16);
  acceptor_ = std::thread([this] { Accept(); });
}

CuttingProxy::~CuttingProxy() {
  stopping_ = true;
  ::shutdown(listener_, SHUT_RDWR);
  acceptor_.join();
  for (std::thread& session : sessions_) session.join();
  for (const Held& held : held_) ::close(held.server);
  ::close(listener_);
}

void CuttingProxy::Arm(Rule rule) {
  const std::lock_guard lock(mutex_);
  rule_ = std::move(rule);
}

void CuttingProxy::DeliverHeld() {
  std::unique_lock lock(mutex_);
  const std::vector<Held> all = std::exchange(held_, {});
  lock.unlock();
  for (const Held& held : all) {
    ::send(held.server, held.request.data(), held.request.size(), MSG_NOSIGNAL);
    ::shutdown(held.server, SHUT_WR);
    for (std::string answer; Receive(held.server, &answer);) {
    }
    ::close(held.server);
  }
}

void CuttingProxy::Accept() {
  for (int client = 0; (client = ::accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC)) >= 0;) {
    sessions_.emplace_back([this, client] { Serve(client); });
  }
}

CuttingProxy::Fault CuttingProxy::Forward(bool to_server, std::string* buffer, int target,
                                          bool* started) {
  while (const size_t size = MessageSize(*buffer, *started)) {
    *started = true;
    const std::lock_guard lock(mutex_);
    if (const Fault fault = rule_ ? rule_(to_server, buffer->substr(0, size)) : Fault::kNone;
        fault != Fault::kNone) {
      rule_ = nullptr;
      return fault;
    }
    ::send(target, buffer->data(), size, MSG_NOSIGNAL);
    buffer->erase(0, size);
  }
  return Fault::kNone;
}

void CuttingProxy::Serve(int client) {
  const int server = UnixSocket(server_directory_, ::connect);
  std::string request, answer;
  bool started = false;
  Fault fault = Fault::kNone;
  while (fault == Fault::kNone && !stopping_ && !down_) {
    std::array<pollfd, 2> ends = {{{client, POLLIN, 0}, {server, POLLIN, 0}}};
    ::poll(ends.data(), ends.size(), 20);
    if (down_ || (ends[0].revents != 0 && !Receive(client, &request)) ||
        (ends[1].revents != 0 && !Receive(server, &answer))) {
      break;
    }
    fault = Forward(true, &request, server, &started);
    if (fault == Fault::kNone) fault = Forward(false, &answer, client, &started);
  }
  if (fault == Fault::kMute) {
    while (Receive(client, &request)) {
    }
  }
  if (fault == Fault::kHold || fault == Fault::kMute) {
    const std::lock_guard lock(mutex_);
    held_.push_back({server, request});
  } else {
    ::close(server);
  }
  ::close(client);
}

}  // namespace drover::testing
