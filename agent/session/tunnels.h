// The agent's end of tunnels: connects to a container, and copies bytes to and from the controller.
#ifndef DROVER_AGENT_SESSION_TUNNELS_H_
#define DROVER_AGENT_SESSION_TUNNELS_H_

#include <grpcpp/grpcpp.h>

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>

#include "agent/compose/verbs.h"
#include "common/base/executor.h"
#include "common/base/status.h"
#include "common/base/time.h"
#include "common/tunnel/io_loop.h"
#include "drover/agent/v1/gateway.pb.h"

namespace drover::agent {

// Time since boot, including suspension.
Millis Uptime();

// Thread safe. Tunnels share a channel of their own, so operations never queue behind their data.
class Tunnels {
 public:
  using Reply = std::function<void(const v1::QueryResult&)>;
  using MakeChannel = std::function<std::shared_ptr<grpc::Channel>()>;

  struct Parts {
    // HostVerbs::Dial. Both may block.
    std::function<StatusOr<ContainerConnection>(const v1::OpenTunnel&)> dial;
    std::function<StatusOr<uint64_t>()> highest_epoch;
    std::function<Millis()> uptime;
  };

  explicit Tunnels(Parts parts);
  ~Tunnels();

  // A control stream begins. `make_channel` is called when a tunnel needs a channel.
  void Allow(MakeChannel make_channel);
  // The control stream has ended. Closes all tunnels, including those that are still being dialed.
  void CloseAll();

  // Handles an OpenTunnel query and returns at once. Calls `reply` once.
  void Open(const v1::Query& query, const Reply& reply);

 private:
  class Tunnel;
  struct Link;
  using Done = std::function<void(const v1::OperationError* error)>;

  void Dial(const v1::OpenTunnel& request, const std::shared_ptr<Link>& link, const Done& done);
  void Start(const std::string& id, ContainerConnection connection,
             const std::shared_ptr<Link>& link, const Done& done);
  void Release();

  const Parts parts_;
  std::mutex mutex_;
  std::condition_variable released_;
  std::shared_ptr<Link> link_;  // guarded by mutex_; null without a control stream
  size_t count_ = 0;            // guarded by mutex_; dialing or open
  // Last, so that their threads end first.
  tunnel::IoLoop loop_;
  Executor dialers_;
};

}  // namespace drover::agent

#endif  // DROVER_AGENT_SESSION_TUNNELS_H_
