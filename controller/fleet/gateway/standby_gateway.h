// The agents' service of a controller that starts as a standby, before it has a Gateway.
#ifndef DROVER_CONTROLLER_FLEET_GATEWAY_STANDBY_GATEWAY_H_
#define DROVER_CONTROLLER_FLEET_GATEWAY_STANDBY_GATEWAY_H_

#include <grpcpp/grpcpp.h>

#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace drover::fleet {

// Thread safe. It does not relay, because the gateway reads a host's identity from its connection.
class StandbyGateway {
 public:
  struct Refusal {
    std::string reason;
    std::vector<std::string> controllers;  // for an agent that knows only this one
  };
  explicit StandbyGateway(std::function<Refusal()> refusal);
  ~StandbyGateway();
  StandbyGateway(const StandbyGateway&) = delete;
  StandbyGateway& operator=(const StandbyGateway&) = delete;

  grpc::Service* service();
  // From now on, calls go to this Gateway::service(), which must outlive the server.
  void PassCallsTo(grpc::Service* gateway);

 private:
  class Dispatcher;
  const std::unique_ptr<Dispatcher> service_;
};

}  // namespace drover::fleet

#endif  // DROVER_CONTROLLER_FLEET_GATEWAY_STANDBY_GATEWAY_H_
