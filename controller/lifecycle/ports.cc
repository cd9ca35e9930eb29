#include "controller/lifecycle/ports.h"

#include <sys/stat.h>

#include <chrono>

#include "controller/api/server/control_socket.h"

namespace drover::lifecycle {
namespace {

constexpr Millis kCertificateRefresh{60'000};

}  // namespace

StatusOr<std::unique_ptr<Ports>> Ports::Open(
    const config::Config& config, const rpc::IdentityFiles* tls, bool serving,
    const std::function<void(grpc::ServerBuilder&)>& add_services) {
  std::unique_ptr<Ports> ports(new Ports);
  grpc::EnableDefaultHealthCheckService(true);
  grpc::ServerBuilder builder;
  rpc::SetServerLimits(builder);
  if (tls != nullptr) {
    DROVER_ASSIGN_OR_RETURN(const auto listen, config::SplitAddress(config.agent_listen));
    DROVER_ASSIGN_OR_RETURN(
        ports->agent_port_,
        fleet::AgentPort::Listen(listen.host, listen.port,
                                 rpc::MakeServerCredentials(*tls, kCertificateRefresh), builder));
  }
  builder.AddListeningPort("unix:" + config.control_socket, grpc::InsecureServerCredentials());
  add_services(builder);
  const mode_t mask = ::umask(0177);
  ports->server_ = builder.BuildAndStart();
  ::umask(mask);
  if (ports->server_ == nullptr) {
    return Unavailable("cannot listen on " + config.control_socket +
                       ": is another controller running?");
  }
  ports->SetServing(serving);
  if (tls != nullptr) ports->agent_port_->Start();
  DROVER_RETURN_IF_ERROR(api::OpenSocketTo(config.control_socket, config.control_group));
  return ports;
}

void Ports::SetServing(bool serving) {
  server_->GetHealthCheckService()->SetServingStatus(serving);
}

void Ports::StopAccepting() {
  if (agent_port_ != nullptr) agent_port_->Stop();
}

void Ports::Close(Millis grace) {
  StopAccepting();
  if (server_ != nullptr) server_->Shutdown(std::chrono::system_clock::now() + grace);
  server_.reset();
}

}  // namespace drover::lifecycle
