#include "agent/session/tunnels.h"

#include <chrono>
#include <ctime>
#include <set>
#include <string>
#include <utility>

#include "common/base/log.h"
#include "common/tunnel/protocol.h"
#include "common/tunnel/pump.h"
#include "drover/agent/v1/gateway.grpc.pb.h"

namespace drover::agent {
namespace {

constexpr size_t kDialThreads = 8;
constexpr Millis kTunnelCheckInterval{1'000};

v1::OperationError TunnelError(v1::OperationErrorCode code, const std::string& message) {
  v1::OperationError error;
  error.set_code(code);
  error.set_message(message);
  return error;
}

// ENGINE_DOWN stands for whatever can pass without anyone's help.
v1::OperationError TunnelError(const Status& status) {
  switch (status.code()) {
    case StatusCode::kPermissionDenied:
      return TunnelError(v1::OPERATION_ERROR_CODE_POLICY_DENIED, Message(status));
    case StatusCode::kUnavailable:
    case StatusCode::kDeadlineExceeded:
      return TunnelError(v1::OPERATION_ERROR_CODE_ENGINE_DOWN, Message(status));
    case StatusCode::kAborted:
      return TunnelError(v1::OPERATION_ERROR_CODE_STALE_EPOCH, Message(status));
    default:
      return TunnelError(v1::OPERATION_ERROR_CODE_INVALID_PROJECT, Message(status));
  }
}

}  // namespace

Millis Uptime() {
  timespec now{};
  ::clock_gettime(CLOCK_BOOTTIME, &now);
  return std::chrono::duration_cast<Millis>(std::chrono::seconds(now.tv_sec) +
                                            std::chrono::nanoseconds(now.tv_nsec));
}

// What belongs to one control stream. Only the loop's thread uses it.
struct Tunnels::Link {
  MakeChannel make_channel;  // null once the stream has ended
  std::shared_ptr<grpc::Channel> channel;
  std::set<std::shared_ptr<Tunnel>> tunnels;
};

// Lives in its link's set until gRPC is done with it. Reactions only post to the loop, and a hold
// keeps the call alive until Close.
class Tunnels::Tunnel final : public tunnel::Pump,
                              private grpc::ClientBidiReactor<v1::TunnelChunk, v1::TunnelChunk> {
 public:
  Tunnel(Tunnels& owner, std::shared_ptr<Link> link, ContainerConnection connection, Done done)
      : Pump(owner.loop_, std::move(connection.socket)),
        owner_(owner),
        link_(std::move(link)),
        stub_(link_->channel),
        still_allowed_(std::move(connection.still_allowed)),
        relay_(std::move(connection.relay)),
        done_(std::move(done)),
        called_at_(owner.parts_.uptime()) {}

  void Start(const std::string& id) {
    context_.AddMetadata(tunnel::kIdMetadataKey, id);
    stub_.async()->Tunnel(&context_, this);
    AddHold();
    StartRead(&incoming_);
    StartCall();
    ReadSocket();
    Check();
  }

  void Close() {
    if (std::exchange(closed_, true)) return;
    socket().Close();
    context_.TryCancel();
    RemoveHold();
  }

 private:
  void WriteStream(std::string data) override {
    outgoing_.set_data(std::move(data));
    StartWrite(&outgoing_);
  }
  void ReadStream() override { StartRead(&incoming_); }
  // The controller ends the call when it has passed on the last chunk.
  void OnSocketEnd() override { StartWritesDone(); }

  bool MayWriteSocket() override {
    Status status = still_allowed_();
    // The call was made before the controller accepted it, so this never underestimates the age.
    const Millis age = owner_.parts_.uptime() - called_at_ - sent_after_;
    if (status.ok() && HasUnwritten() && tunnel::IsTooOld(age)) {
      status = DeadlineExceeded("a request was delayed by " + FormatDuration(age));
    }
    if (status.ok()) return true;
    LogWarning("session", "closed a tunnel: " + Message(status));
    Close();
    return false;
  }

  // Also closes a tunnel that is idle, or whose container does not read.
  void Check() {
    if (!MayWriteSocket()) return;
    socket().After(kTunnelCheckInterval, [this, self = shared_from_this()] { Check(); });
  }

  // Runs before the task of OnDone, which releases this object.
  void PostUnlessClosed(tunnel::Task task) {
    owner_.loop_.Post([this, task = std::move(task)] {
      if (!closed_) task();
    });
  }

  void OnReadDone(bool ok) override {
    PostUnlessClosed([this, ok] {
      if (!ok) return Close();
      if (done_) std::exchange(done_, nullptr)(nullptr);
      sent_after_ = Millis(static_cast<int64_t>(incoming_.sent_after_ms()));
      WriteSocket(std::move(*incoming_.mutable_data()));
    });
  }

  // After a failed write the read fails too.
  void OnWriteDone(bool ok) override {
    if (ok) PostUnlessClosed([this] { ReadSocket(); });
  }

  void OnDone(const grpc::Status& status) override {
    owner_.loop_.Post([this, status] {
      const auto self = std::static_pointer_cast<Tunnel>(shared_from_this());
      link_->tunnels.erase(self);
      // A channel that has failed would refuse calls until its next attempt to connect.
      if (status.error_code() == grpc::StatusCode::UNAVAILABLE) link_->channel = nullptr;
      if (done_) {
        const v1::OperationError error = TunnelError(
            Unavailable("The tunnel to the controller closed: " + status.error_message()));
        done_(&error);
      }
      owner_.Release();
    });
  }

  Tunnels& owner_;
  const std::shared_ptr<Link> link_;
  v1::AgentGateway::Stub stub_;
  grpc::ClientContext context_;
  const std::function<Status()> still_allowed_;
  const std::shared_ptr<void> relay_;
  Done done_;  // null once the query is answered
  const Millis called_at_;
  Millis sent_after_{0};  // of the last chunk that came
  v1::TunnelChunk incoming_, outgoing_;
  bool closed_ = false;
};

Tunnels::Tunnels(Parts parts) : parts_(std::move(parts)), dialers_(kDialThreads) {}

Tunnels::~Tunnels() {
  CloseAll();
  std::unique_lock lock(mutex_);
  released_.wait(lock, [this] { return count_ == 0; });
}

void Tunnels::Allow(MakeChannel make_channel) {
  CloseAll();
  const std::lock_guard lock(mutex_);
  link_ = std::make_shared<Link>();
  link_->make_channel = std::move(make_channel);
}

void Tunnels::CloseAll() {
  const std::lock_guard lock(mutex_);
  const std::shared_ptr<Link> link = std::exchange(link_, nullptr);
  if (link == nullptr || count_ == 0) return;
  loop_.Post([link] {
    link->make_channel = nullptr;
    for (const auto& tunnel : link->tunnels) tunnel->Close();
  });
}

void Tunnels::Open(const v1::Query& query, const Reply& reply) {
  const Done done = [reply, id = query.query_id()](const v1::OperationError* error) {
    v1::QueryResult result;
    result.set_query_id(id);
    if (error != nullptr) *result.mutable_error() = *error;
    reply(result);
  };
  std::unique_lock lock(mutex_);
  if (link_ == nullptr || count_ >= tunnel::kMaxTunnelsPerAgent) {
    const v1::OperationError error = TunnelError(Unavailable(
        link_ == nullptr ? "The agent is reconnecting"
                         : "The agent already has " + std::to_string(count_) +
                               " tunnels open; retry when fewer commands run on this host"));
    lock.unlock();
    return done(&error);
  }
  ++count_;
  dialers_.Post(
      [this, request = query.open_tunnel(), link = link_, done] { Dial(request, link, done); });
}

void Tunnels::Dial(const v1::OpenTunnel& request, const std::shared_ptr<Link>& link,
                   const Done& done) {
  const auto dial = [&]() -> StatusOr<ContainerConnection> {
    // gRPC aborts on metadata that is not printable.
    const std::string& id = request.tunnel_id();
    if (id.empty() || id.find_first_not_of("0123456789abcdef") != std::string::npos) {
      return InvalidArgument("The tunnel ID is not hexadecimal");
    }
    DROVER_ASSIGN_OR_RETURN(const uint64_t highest, parts_.highest_epoch());
    if (request.epoch() < highest) {
      return Aborted("This host obeys a newer controller, of epoch " + std::to_string(highest));
    }
    return parts_.dial(request);
  };
  const auto connection = std::make_shared<StatusOr<ContainerConnection>>(dial());
  if (!connection->ok()) {
    const v1::OperationError error = TunnelError(connection->status());
    done(&error);
    return Release();
  }
  loop_.Post([this, id = request.tunnel_id(), connection, link, done] {
    Start(id, std::move(**connection), link, done);
  });
}

void Tunnels::Start(const std::string& id, ContainerConnection connection,
                    const std::shared_ptr<Link>& link, const Done& done) {
  if (!link->make_channel) {
    const v1::OperationError error = TunnelError(Unavailable("The agent is reconnecting"));
    done(&error);
    return Release();
  }
  if (link->channel == nullptr) link->channel = link->make_channel();
  const auto tunnel = std::make_shared<Tunnel>(*this, link, std::move(connection), done);
  link->tunnels.insert(tunnel);
  tunnel->Start(id);
}

void Tunnels::Release() {
  const std::lock_guard lock(mutex_);
  --count_;
  released_.notify_all();
}

}  // namespace drover::agent
