// A controller's gRPC server, with its Unix socket and its TLS port.
#ifndef DROVER_CONTROLLER_LIFECYCLE_PORTS_H_
#define DROVER_CONTROLLER_LIFECYCLE_PORTS_H_

#include <grpcpp/grpcpp.h>

#include <functional>
#include <memory>
#include <string>

#include "common/base/status.h"
#include "common/base/time.h"
#include "common/rpc/channel.h"
#include "controller/config/config.h"
#include "controller/fleet/agent_port.h"

namespace drover::lifecycle {

class Ports {
 public:
  // Without `tls`, opens only the Unix socket. The services must outlive the result.
  static StatusOr<std::unique_ptr<Ports>> Open(
      const config::Config& config, const rpc::IdentityFiles* tls, bool serving,
      const std::function<void(grpc::ServerBuilder&)>& add_services);
  ~Ports() { Close(Millis(0)); }
  Ports(const Ports&) = delete;
  Ports& operator=(const Ports&) = delete;

  // The answer of gRPC's health service, by which agents choose among controllers.
  void SetServing(bool serving);
  // Accepts no more connections on the TLS port.
  void StopAccepting();
  // Cancels the calls that are still open after `grace`.
  void Close(Millis grace);

  // See AgentPort. Needs the TLS port.
  std::string Problem() const { return agent_port_->Problem(); }

 private:
  Ports() = default;

  std::unique_ptr<grpc::Server> server_;
  std::unique_ptr<fleet::AgentPort> agent_port_;
};

}  // namespace drover::lifecycle

#endif  // DROVER_CONTROLLER_LIFECYCLE_PORTS_H_
