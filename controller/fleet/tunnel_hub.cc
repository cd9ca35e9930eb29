#include "controller/fleet/tunnel_hub.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstring>
#include <filesystem>
#include <future>
#include <optional>
#include <system_error>
#include <utility>

#include "common/crypto/crypto.h"
#include "common/rpc/channel.h"
#include "common/tunnel/protocol.h"
#include "common/tunnel/pump.h"
#include "controller/model/access_fault.h"

namespace drover::fleet {
namespace {

constexpr size_t kTunnelIdBytes = 16;
// Above this number a new tunnel replaces an idle one. The rest of the agent's limit is for those
// that are in use, and those whose end it has not seen yet.
constexpr size_t kKeptTunnelsPerAgent = tunnel::kMaxTunnelsPerAgent / 2;

Status SocketFailure(const std::string& what) {
  return Unavailable("the controller cannot " + what + ": " + std::strerror(errno));
}

}  // namespace

// One listener's state. Only the loop uses it.
struct TunnelHub::Route {
  HostId host;
  rollout::AgentEndpoint endpoint;
  std::string name;
  std::optional<tunnel::WatchedSocket> socket = std::nullopt;
  TunnelReport report = {};
};

// An agent's Tunnel call. Owns itself until gRPC is done with it. Reactions only post to the loop.
class TunnelHub::Stream final : public Reactor {
 public:
  Stream(tunnel::IoLoop& loop, grpc::CallbackServerContext* context)
      : loop_(loop), context_(context) {}

  void Own(std::shared_ptr<Stream> self) { self_ = std::move(self); }
  void Attach(const std::shared_ptr<Connection>& connection) { connection_ = connection; }

  void Read() { StartRead(&incoming_); }
  void Write(std::string data) {
    outgoing_.set_data(std::move(data));
    const auto after = std::chrono::floor<Millis>(std::chrono::steady_clock::now() - accepted_at_);
    outgoing_.set_sent_after_ms(static_cast<uint64_t>(after.count()));
    StartWrite(&outgoing_);
  }
  // Cancels, so that a write to an agent that does not read ends too.
  void Cancel() {
    context_->TryCancel();
    Finish(grpc::Status::CANCELLED);
  }

 private:
  void OnReadDone(bool ok) override;
  void OnWriteDone(bool ok) override;
  void OnDone() override { self_.reset(); }
  // Runs `task` on the loop, unless the connection has closed.
  void Post(std::function<void(Connection&)> task);

  tunnel::IoLoop& loop_;
  grpc::CallbackServerContext* const context_;  // valid until Finish
  const std::chrono::steady_clock::time_point accepted_at_ = std::chrono::steady_clock::now();
  std::shared_ptr<Stream> self_;
  std::weak_ptr<Connection> connection_;
  agent::v1::TunnelChunk incoming_, outgoing_;
};

// A connection from libcurl. Nothing is read from it until its stream is attached.
class TunnelHub::Connection final : public tunnel::Pump {
 public:
  Connection(TunnelHub& hub, std::shared_ptr<Route> route, OpenFile socket)
      : Pump(hub.loop_, std::move(socket)), hub_(hub), route_(std::move(route)) {}

  const std::string& id() const { return id_; }
  Route& route() const { return *route_; }
  bool closed() const { return closed_; }
  bool pending() const { return !closed_ && stream_ == nullptr; }
  bool idle() const { return !hub_.listening_.contains(route_->name); }
  std::chrono::steady_clock::time_point used_at() const { return used_at_; }

  void Attach(std::shared_ptr<Stream> stream) {
    stream_ = std::move(stream);
    stream_->Attach(Self());
    hub_.pending_.erase(id_);
    route_->report.opened = true;
    stream_->Read();
    CloseWhenIdle();
    ReadSocket();
  }

  void Close() {
    if (std::exchange(closed_, true)) return;
    const auto self = Self();
    socket().Close();
    if (stream_ != nullptr) std::exchange(stream_, nullptr)->Cancel();
    hub_.pending_.erase(id_);
    Connections& of_host = hub_.connections_[route_->host];
    of_host.erase(self);
    if (of_host.empty()) hub_.connections_.erase(route_->host);
  }

  void Fail(const Status& status) {
    if (pending()) route_->report.failure = status;
    Close();
  }

 private:
  std::shared_ptr<Connection> Self() {
    return std::static_pointer_cast<Connection>(shared_from_this());
  }

  void WriteStream(std::string data) override {
    used_at_ = std::chrono::steady_clock::now();
    stream_->Write(std::move(data));
  }
  void ReadStream() override { stream_->Read(); }
  void OnSocketEnd() override { Close(); }

  // A request can wait longer than the timeout for its answer, so silence alone is not enough.
  void CloseWhenIdle() {
    const Millis left =
        std::chrono::ceil<Millis>(used_at_ + hub_.idle_timeout_ - std::chrono::steady_clock::now());
    if (left <= Millis(0) && idle()) return Close();
    socket().After(left > Millis(0) ? left : hub_.idle_timeout_,
                   [self = Self()] { self->CloseWhenIdle(); });
  }

  TunnelHub& hub_;
  const std::shared_ptr<Route> route_;
  const std::string id_ = crypto::RandomHex(kTunnelIdBytes);
  std::shared_ptr<Stream> stream_;
  std::chrono::steady_clock::time_point used_at_ = std::chrono::steady_clock::now();
  bool closed_ = false;
};

void TunnelHub::Stream::Post(std::function<void(Connection&)> task) {
  loop_.Post([self = self_, task = std::move(task)] {
    const std::shared_ptr<Connection> connection = self->connection_.lock();
    if (connection != nullptr && !connection->closed()) task(*connection);
  });
}

void TunnelHub::Stream::OnReadDone(bool ok) {
  Post([this, ok](Connection& connection) {
    if (!ok) return connection.Close();
    connection.WriteSocket(std::move(*incoming_.mutable_data()));
  });
}

void TunnelHub::Stream::OnWriteDone(bool ok) {
  Post([ok](Connection& connection) { ok ? connection.ReadSocket() : connection.Close(); });
}

class TunnelHub::Listener final : public TunnelListener {
 public:
  Listener(TunnelHub& hub, std::shared_ptr<Route> route, std::string path)
      : hub_(hub), route_(std::move(route)), path_(std::move(path)) {}
  ~Listener() override { Finish(); }

  const std::string& path() const override { return path_; }

  TunnelReport Finish() override {
    if (route_ == nullptr) return {};
    ::unlink(path_.c_str());
    const auto report = std::make_shared<std::promise<TunnelReport>>();
    std::future<TunnelReport> result = report->get_future();
    hub_.loop_.Post([&hub = hub_, route = std::move(route_), report] {
      route->socket->Close();
      hub.listening_.erase(route->name);
      for (const auto& connection : hub.ConnectionsOf(route->host)) {
        if (&connection->route() != route.get() || !connection->pending()) continue;
        connection->Fail(DeadlineExceeded("host " + route->endpoint.host +
                                          ": its agent did not open a tunnel in time; check the "
                                          "agent's log on that host"));
      }
      report->set_value(route->report);
    });
    return result.get();
  }

 private:
  TunnelHub& hub_;
  std::shared_ptr<Route> route_;  // null once finished
  const std::string path_;
};

TunnelHub::TunnelHub(std::string directory, Millis idle_timeout, Ask ask)
    : directory_(std::move(directory)), idle_timeout_(idle_timeout), ask_(std::move(ask)) {
  loop_.Post([] {});  // starts it before agents can use up the descriptors
}

TunnelHub::~TunnelHub() {
  loop_.Post([this] {
    while (!connections_.empty()) (*connections_.begin()->second.begin())->Close();
  });
}

StatusOr<std::string> TunnelHub::SocketPath(const std::string& name) {
  const std::lock_guard lock(mutex_);
  if (directory_fd_.get() < 0) {
    std::error_code ignored;
    std::filesystem::remove_all(directory_, ignored);
    if (::mkdir(directory_.c_str(), S_IRWXU) != 0) return SocketFailure("create " + directory_);
    directory_fd_ = OpenFile(::open(directory_.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
    if (directory_fd_.get() < 0) return SocketFailure("open " + directory_);
  }
  // The directory's own path may be too long for a socket.
  return "/proc/self/fd/" + std::to_string(directory_fd_.get()) + "/" + name;
}

StatusOr<std::unique_ptr<TunnelListener>> TunnelHub::Listen(const HostId& host,
                                                            const rollout::AgentEndpoint& endpoint,
                                                            const std::string& name) {
  DROVER_ASSIGN_OR_RETURN(const std::string path, SocketPath(name));
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  path.copy(address.sun_path, sizeof(address.sun_path) - 1);
  const auto socket =
      std::make_shared<OpenFile>(::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (socket->get() < 0 ||
      ::bind(socket->get(), reinterpret_cast<const sockaddr*>(&address), sizeof(address)) != 0 ||
      ::listen(socket->get(), SOMAXCONN) != 0) {
    return SocketFailure("listen in " + directory_);
  }
  const auto route = std::make_shared<Route>();
  route->host = host;
  route->endpoint = endpoint;
  route->name = name;
  loop_.Post([this, route, socket] {
    route->socket.emplace(loop_, std::move(*socket));
    listening_.insert(route->name);
    AcceptAll(route);
  });
  return std::make_unique<Listener>(*this, route, path);
}

void TunnelHub::AcceptAll(const std::shared_ptr<Route>& route) {
  while (true) {
    OpenFile socket(::accept4(route->socket->fd(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
    if (socket.get() >= 0) {
      Open(route, std::move(socket));
    } else if (errno == EAGAIN) {
      return route->socket->WhenReadable([this, route] { AcceptAll(route); });
    } else if (errno != EINTR && errno != ECONNABORTED) {
      route->report.failure = SocketFailure("accept a connection");
      return route->socket->Close();
    }
  }
}

void TunnelHub::Open(const std::shared_ptr<Route>& route, OpenFile socket) {
  if (connections_[route->host].size() >= kKeptTunnelsPerAgent) CloseIdlest(route->host);
  const auto connection = std::make_shared<Connection>(*this, route, std::move(socket));
  connections_[route->host].insert(connection);
  pending_[connection->id()] = connection;
  ask_(route->endpoint, connection->id(), [this, id = connection->id()](const Status& status) {
    loop_.Post([this, id, status] {
      const auto found = pending_.find(id);
      if (found == pending_.end()) return;
      found->second->Fail(status.ok() ? Internal("the agent answered without a tunnel") : status);
    });
  });
}

void TunnelHub::CloseIdlest(const HostId& host) {
  Connection* idlest = nullptr;
  for (const auto& connection : connections_[host]) {
    if (!connection->idle()) continue;
    if (idlest == nullptr || connection->used_at() < idlest->used_at()) idlest = connection.get();
  }
  if (idlest != nullptr) idlest->Close();
}

TunnelHub::Reactor* TunnelHub::Accept(grpc::CallbackServerContext* context,
                                      const StatusOr<HostId>& caller) {
  const auto stream = std::make_shared<Stream>(loop_, context);
  stream->Own(stream);
  if (!caller.ok()) {
    stream->Finish(rpc::ToGrpc(caller.status()));
    return stream.get();
  }
  const auto& metadata = context->client_metadata();
  const auto found = metadata.find(tunnel::kIdMetadataKey);
  const std::string id =
      found == metadata.end() ? "" : std::string(found->second.data(), found->second.size());
  loop_.Post([this, stream, host = *caller, id] { Attach(stream, host, id); });
  return stream.get();
}

void TunnelHub::Attach(const std::shared_ptr<Stream>& stream, const HostId& caller,
                       const std::string& id) {
  const auto found = pending_.find(id);
  if (found == pending_.end() || found->second->route().host != caller) {
    return stream->Finish(rpc::ToGrpc(NotFound("no connection waits for this tunnel")));
  }
  const std::shared_ptr<Connection> connection = found->second;
  connection->Attach(stream);
}

TunnelHub::Connections TunnelHub::ConnectionsOf(const HostId& host) const {
  const auto found = connections_.find(host);
  return found == connections_.end() ? Connections() : found->second;
}

void TunnelHub::CloseHost(const HostId& host) {
  loop_.Post([this, host] {
    for (const auto& connection : ConnectionsOf(host)) {
      connection->Fail(rollout::WithFault(
          Unavailable("host " + connection->route().endpoint.host + ": its agent disconnected"),
          rollout::AccessFault::kAgentUnreachable));
    }
  });
}

}  // namespace drover::fleet
