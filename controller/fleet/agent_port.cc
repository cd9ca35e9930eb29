#include "controller/fleet/agent_port.h"

#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstring>
#include <utility>

#include "common/base/log.h"
#include "common/rpc/limits.h"

namespace drover::fleet {
namespace {

// For operators, clusters and the database; a quarter where few files are allowed at all.
constexpr int kFilesForOthers = 128;
constexpr int kQuarter = 4;
constexpr Millis kSayAgain{60'000};
constexpr int kPauseMs = 100;

int AllowedFiles() {
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) != 0) return INT_MAX;
  return static_cast<int>(std::min<rlim_t>(files.rlim_cur, INT_MAX));
}

void Set(int fd, int level, int option, int value) {
  // None of them is needed for a connection to work.
  (void)::setsockopt(fd, level, option, &value, sizeof(value));
}

StatusOr<OpenFile> Bind(const sockaddr* address, socklen_t size) {
  OpenFile fd(::socket(address->sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (fd.get() < 0) return Unavailable(std::strerror(errno));
  Set(fd.get(), SOL_SOCKET, SO_REUSEADDR, 1);
  if (address->sa_family == AF_INET6) Set(fd.get(), IPPROTO_IPV6, IPV6_V6ONLY, 0);
  // Both are inherited by what is accepted. A peer that is gone is noticed as early as by a ping.
  Set(fd.get(), IPPROTO_TCP, TCP_NODELAY, 1);
  Set(fd.get(), IPPROTO_TCP, TCP_USER_TIMEOUT, static_cast<int>(rpc::kPingTimeout.count()));
  if (::bind(fd.get(), address, size) != 0 || ::listen(fd.get(), SOMAXCONN) != 0) {
    return Unavailable(std::strerror(errno));
  }
  return fd;
}

struct FreeAddresses {
  void operator()(addrinfo* found) const { ::freeaddrinfo(found); }
};
using Addresses = std::unique_ptr<addrinfo, FreeAddresses>;

StatusOr<Addresses> Resolve(const std::string& host, const std::string& port) {
  addrinfo wanted{};
  wanted.ai_socktype = SOCK_STREAM;
  wanted.ai_flags = AI_PASSIVE | AI_NUMERICSERV;
  addrinfo* found = nullptr;
  const int error = ::getaddrinfo(host.c_str(), port.c_str(), &wanted, &found);
  if (error != 0) return Unavailable(::gai_strerror(error));
  return Addresses(found);
}

StatusOr<std::vector<OpenFile>> BindAll(const std::string& host, const std::string& port) {
  std::vector<OpenFile> bound;
  if (host == "0.0.0.0" || host == "::") {
    // One socket for both; a machine without IPv6 has none of that kind.
    DROVER_ASSIGN_OR_RETURN(const Addresses any, Resolve("::", port));
    StatusOr<OpenFile> both = Bind(any->ai_addr, any->ai_addrlen);
    if (both.ok()) {
      bound.push_back(*std::move(both));
      return bound;
    }
  }
  DROVER_ASSIGN_OR_RETURN(const Addresses found, Resolve(host, port));
  Status failure;
  for (const addrinfo* address = found.get(); address != nullptr; address = address->ai_next) {
    StatusOr<OpenFile> one = Bind(address->ai_addr, address->ai_addrlen);
    if (one.ok()) {
      bound.push_back(*std::move(one));
    } else {
      failure = one.status();
    }
  }
  if (bound.empty()) return failure;
  return bound;
}

int PortOf(int fd) {
  sockaddr_storage address{};
  socklen_t size = sizeof(address);
  if (::getsockname(fd, reinterpret_cast<sockaddr*>(&address), &size) != 0) return 0;
  // The port stands at the same place in both families.
  return ntohs(reinterpret_cast<const sockaddr_in*>(&address)->sin_port);
}

}  // namespace

AgentPort::AgentPort(std::vector<OpenFile> listeners, OpenFile stop,
                     std::unique_ptr<Acceptor> acceptor)
    : listeners_(std::move(listeners)),
      stop_(std::move(stop)),
      acceptor_(std::move(acceptor)),
      allowed_files_(AllowedFiles()),
      files_for_agents_(allowed_files_ - std::min(kFilesForOthers, allowed_files_ / kQuarter)),
      port_(PortOf(listeners_.front().get())) {}

AgentPort::~AgentPort() { Stop(); }

StatusOr<std::unique_ptr<AgentPort>> AgentPort::Listen(
    const std::string& host, const std::string& port,
    std::shared_ptr<grpc::ServerCredentials> credentials, grpc::ServerBuilder& builder) {
  StatusOr<std::vector<OpenFile>> listeners = BindAll(host, port);
  if (!listeners.ok()) {
    return Unavailable("cannot listen on " + host + ":" + port + " (" +
                       Message(listeners.status()) +
                       "): is another controller running, or is the address not this machine's?");
  }
  OpenFile stop(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  if (stop.get() < 0) return Unavailable(std::string("cannot listen: ") + std::strerror(errno));
  using Experimental = grpc::ServerBuilder::experimental_type;
  auto acceptor = builder.experimental().AddExternalConnectionAcceptor(
      Experimental::ExternalConnectionType::FROM_FD, std::move(credentials));
  return std::unique_ptr<AgentPort>(
      new AgentPort(*std::move(listeners), std::move(stop), std::move(acceptor)));
}

void AgentPort::Start() {
  thread_ = std::thread([this] { Run(); });
}

void AgentPort::Stop() {
  if (!thread_.joinable()) return;
  ::eventfd_write(stop_.get(), 1);
  thread_.join();
}

void AgentPort::Run() {
  std::vector<pollfd> watched{{stop_.get(), POLLIN, 0}};
  for (const OpenFile& listener : listeners_) watched.push_back({listener.get(), POLLIN, 0});
  while (true) {
    if (::poll(watched.data(), watched.size(), -1) < 0) continue;  // EINTR
    if (watched.front().revents != 0) return;
    bool free = true;
    for (size_t i = 1; i < watched.size(); ++i) {
      if (watched[i].revents != 0) free = AcceptAll(watched[i].fd) && free;
    }
    // Whoever waits still waits, so that another look at once would find the same.
    if (!free) ::poll(watched.data(), 1, kPauseMs);
  }
}

bool AgentPort::AcceptAll(int listener) {
  while (true) {
    OpenFile fd(::accept4(listener, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
    if (fd.get() < 0) {
      if (errno == EINTR || errno == ECONNABORTED) continue;
      if (errno != EMFILE && errno != ENFILE && errno != ENOBUFS && errno != ENOMEM) return true;
      SayFull();
      return false;
    }
    // The system gives the lowest number that is free: it says how many are taken.
    if (fd.get() >= files_for_agents_) {
      SayFull();
      continue;
    }
    Acceptor::NewConnectionParameters connection;
    connection.listener_fd = listener;
    connection.fd = fd.Release();
    acceptor_->HandleNewConnection(&connection);
  }
}

std::string AgentPort::Problem() const {
  const OpenFile next(::fcntl(stop_.get(), F_DUPFD_CLOEXEC, 0));
  if (next.get() >= 0 && next.get() < files_for_agents_) return "";
  return "no more agents can connect: the controller may open " + std::to_string(allowed_files_) +
         " files, and each agent takes one. Set LimitNOFILE= higher (systemctl edit "
         "drover-controller) and restart it; open rollouts will continue";
}

void AgentPort::SayFull() {
  const auto now = std::chrono::steady_clock::now();
  if (said_full_ != std::chrono::steady_clock::time_point{} && now - said_full_ < kSayAgain) return;
  said_full_ = now;
  LogError("fleet", Problem());
}

}  // namespace drover::fleet
