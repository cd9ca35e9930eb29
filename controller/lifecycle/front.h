// The services on the ports of a controller on PostgreSQL. They exist before its term does, so
// connections that were made to a standby are still there when it leads.
#ifndef DROVER_CONTROLLER_LIFECYCLE_FRONT_H_
#define DROVER_CONTROLLER_LIFECYCLE_FRONT_H_

#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/grpcpp.h>

#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "common/base/status.h"
#include "common/base/time.h"
#include "controller/fleet/gateway/standby_gateway.h"
#include "controller/lifecycle/peers.h"

namespace drover::lifecycle {

// Relays control calls to the leader. Refuses agents until Lead. Thread safe.
class Front final : private grpc::CallbackGenericService {
 public:
  // Without `peers` it refuses all calls. They must outlive it.
  Front(std::string own_address, std::string fleet, Peers* peers);
  ~Front() override;

  // For one server, which must end first.
  void AddTo(grpc::ServerBuilder& builder);

  // Why this controller does not lead.
  void SetReason(const std::string& reason);

  // `gateway` is the gateway's service. The control services go on a server without a port, and
  // must identify their callers as relayed. All must live until Stop.
  Status Lead(grpc::Service* gateway, const std::vector<grpc::Service*>& control);
  // Call it when the ports are closed.
  void Stop();

 private:
  grpc::ServerGenericBidiReactor* CreateReactor(
      grpc::GenericCallbackServerContext* context) override;
  // Needs mutex_.
  StatusOr<std::shared_ptr<grpc::Channel>> ChannelToLeader();
  fleet::StandbyGateway::Refusal AgentRefusal();

  const std::string own_address_;
  const std::string fleet_;
  Peers* const peers_;
  fleet::StandbyGateway agents_;
  std::unique_ptr<grpc::Server> control_server_;

  std::mutex mutex_;
  // Guarded by mutex_.
  std::string reason_ = "this controller is starting";
  std::shared_ptr<grpc::Channel> control_;  // to control_server_
  std::shared_ptr<grpc::Channel> leader_;
  std::pair<std::string, int64_t> dialed_;
  Millis dialed_at_{0};
};

}  // namespace drover::lifecycle

#endif  // DROVER_CONTROLLER_LIFECYCLE_FRONT_H_
