// The controller's end of tunnels: joins connections to Unix sockets with agents' Tunnel calls.
#ifndef DROVER_CONTROLLER_FLEET_TUNNEL_HUB_H_
#define DROVER_CONTROLLER_FLEET_TUNNEL_HUB_H_

#include <grpcpp/grpcpp.h>

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>

#include "common/base/ids.h"
#include "common/base/open_file.h"
#include "common/base/status.h"
#include "common/base/time.h"
#include "common/tunnel/io_loop.h"
#include "controller/fleet/tunnels.h"
#include "drover/agent/v1/gateway.pb.h"

namespace drover::fleet {

// Thread safe. Destroy it after its listeners and the gRPC server.
class TunnelHub {
 public:
  using Reactor = grpc::ServerBidiReactor<agent::v1::TunnelChunk, agent::v1::TunnelChunk>;
  // Sends OpenTunnel without blocking, and calls `answered` once within tunnel::kOpenTimeout.
  using Ask = std::function<void(const rollout::AgentEndpoint& endpoint, const std::string& id,
                                 std::function<void(const Status&)> answered)>;

  // `directory` is for the sockets. It is created, or emptied, when the first one is needed.
  TunnelHub(std::string directory, Millis idle_timeout, Ask ask);
  ~TunnelHub();

  // See Tunnels::Listen.
  StatusOr<std::unique_ptr<TunnelListener>> Listen(const HostId& host,
                                                   const rollout::AgentEndpoint& endpoint,
                                                   const std::string& name);

  // Takes over a Tunnel call. `caller` is the authenticated host, or why there is none.
  Reactor* Accept(grpc::CallbackServerContext* context, const StatusOr<HostId>& caller);

  void CloseHost(const HostId& host);

 private:
  struct Route;
  class Listener;
  class Connection;
  class Stream;
  using Connections = std::set<std::shared_ptr<Connection>>;

  StatusOr<std::string> SocketPath(const std::string& name);
  // These run on the loop.
  void AcceptAll(const std::shared_ptr<Route>& route);
  void Open(const std::shared_ptr<Route>& route, OpenFile socket);
  void Attach(const std::shared_ptr<Stream>& stream, const HostId& caller, const std::string& id);
  void CloseIdlest(const HostId& host);
  Connections ConnectionsOf(const HostId& host) const;

  const std::string directory_;
  const Millis idle_timeout_;
  const Ask ask_;
  std::mutex mutex_;
  OpenFile directory_fd_{-1};  // guarded by mutex_

  // Only the loop uses these.
  std::set<std::string> listening_;                             // names
  std::map<std::string, std::shared_ptr<Connection>> pending_;  // by tunnel ID
  std::map<HostId, Connections> connections_;                   // pending or open
  // Last, so that its thread ends first.
  tunnel::IoLoop loop_;
};

}  // namespace drover::fleet

#endif  // DROVER_CONTROLLER_FLEET_TUNNEL_HUB_H_
