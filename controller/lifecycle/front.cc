#include "controller/lifecycle/front.h"

#include <atomic>
#include <chrono>

#include "common/rpc/channel.h"
#include "controller/api/authorize.h"
#include "controller/fleet/identity.h"
#include "controller/lifecycle/relay.h"
#include "drover/agent/v1/gateway.grpc.pb.h"

namespace drover::lifecycle {
namespace {

namespace agent_pb = agent::v1;
using GatewayService = agent_pb::AgentGateway::CallbackService;

// A channel keeps the certificate that it was made with.
constexpr Millis kRelayChannelLife = std::chrono::hours(24);

}  // namespace

// Agents' calls are not relayed: the gateway reads the host's identity from the connection.
class Front::AgentService final : public GatewayService {
 public:
  explicit AgentService(Front& front) : front_(front) {}
  void SetGateway(GatewayService* gateway) { gateway_ = gateway; }

  grpc::ServerUnaryReactor* Enroll(grpc::CallbackServerContext* context,
                                   const agent_pb::EnrollRequest* request,
                                   agent_pb::EnrollResponse* response) override {
    return Pass(&GatewayService::Enroll, context, request, response);
  }
  grpc::ServerUnaryReactor* CheckEnrollment(grpc::CallbackServerContext* context,
                                            const agent_pb::CheckEnrollmentRequest* request,
                                            agent_pb::CheckEnrollmentResponse* response) override {
    return Pass(&GatewayService::CheckEnrollment, context, request, response);
  }
  grpc::ServerUnaryReactor* RenewCertificate(
      grpc::CallbackServerContext* context, const agent_pb::RenewCertificateRequest* request,
      agent_pb::RenewCertificateResponse* response) override {
    return Pass(&GatewayService::RenewCertificate, context, request, response);
  }
  grpc::ServerBidiReactor<agent_pb::AgentMessage, agent_pb::ControllerMessage>* Connect(
      grpc::CallbackServerContext* context) override {
    return Pass(&GatewayService::Connect, context);
  }
  grpc::ServerReadReactor<agent_pb::OutputChunk>* UploadOutput(
      grpc::CallbackServerContext* context, agent_pb::UploadOutputResponse* response) override {
    return Pass(&GatewayService::UploadOutput, context, response);
  }
  grpc::ServerBidiReactor<agent_pb::TunnelChunk, agent_pb::TunnelChunk>* Tunnel(
      grpc::CallbackServerContext* context) override {
    return Pass(&GatewayService::Tunnel, context);
  }

 private:
  template <typename Reactor, typename Service, typename... Arguments>
  Reactor* Pass(Reactor* (Service::*method)(Arguments...), Arguments... arguments) {
    GatewayService* const gateway = gateway_;
    if (gateway == nullptr) return RefuseCall<Reactor>(front_.AgentRefusal());
    return (gateway->*method)(arguments...);
  }

  Front& front_;
  std::atomic<GatewayService*> gateway_{nullptr};
};

Front::Front(std::string own_address, std::string fleet, Peers* peers)
    : own_address_(std::move(own_address)),
      fleet_(std::move(fleet)),
      peers_(peers),
      agents_(std::make_unique<AgentService>(*this)) {}

Front::~Front() { Stop(); }

void Front::AddTo(grpc::ServerBuilder& builder) {
  builder.RegisterService(agents_.get());
  builder.RegisterCallbackGenericService(this);
}

void Front::SetReason(const std::string& reason) {
  const std::lock_guard lock(mutex_);
  reason_ = reason;
}

Status Front::Lead(grpc::Service* gateway, const std::vector<grpc::Service*>& control) {
  grpc::ServerBuilder builder;
  rpc::SetServerLimits(builder);
  for (grpc::Service* service : control) builder.RegisterService(service);
  control_server_ = builder.BuildAndStart();
  if (control_server_ == nullptr) return Internal("cannot start the control services");
  agents_->SetGateway(static_cast<GatewayService*>(gateway));
  const std::lock_guard lock(mutex_);
  control_ = control_server_->InProcessChannel({});
  leader_.reset();
  return OkStatus();
}

void Front::Stop() {
  if (control_server_ != nullptr) control_server_->Shutdown(std::chrono::system_clock::now());
  control_.reset();
  control_server_.reset();
}

// The details tell an agent that knows only this controller where else to look.
grpc::Status Front::AgentRefusal() {
  agent_pb::Welcome details;
  if (peers_ != nullptr) {
    for (const std::string& address : peers_->AddressesForAgents())
      details.add_controllers(address);
  }
  const std::lock_guard lock(mutex_);
  return {grpc::StatusCode::UNAVAILABLE, reason_, details.SerializeAsString()};
}

StatusOr<std::shared_ptr<grpc::Channel>> Front::ChannelToLeader() {
  if (peers_ == nullptr) return Unavailable(reason_);
  const auto leader = peers_->Leader();
  if (leader.first.empty() || leader.first == own_address_) return Unavailable(reason_);
  const Millis now = store::BootTime();
  if (leader != dialed_ || now - dialed_at_ >= kRelayChannelLife) {
    DROVER_ASSIGN_OR_RETURN(leader_, peers_->Dial(leader.first));
    dialed_ = leader;
    dialed_at_ = now;
  }
  return leader_;
}

grpc::ServerGenericBidiReactor* Front::CreateReactor(grpc::GenericCallbackServerContext* context) {
  const auto auth = context->auth_context();
  const bool from_controller =
      auth && rpc::PeerUri(*auth) == fleet::FormatPeerUri({fleet_, fleet::Role::kController, ""});
  const std::string origin =
      from_controller ? api::RelayedOriginOf(*context) : api::OriginOf(*context);
  const std::lock_guard lock(mutex_);
  if (control_ != nullptr) return RelayCall(context, origin, control_, "");
  // Two standbys could pass a call back and forth.
  const StatusOr<std::shared_ptr<grpc::Channel>> leader =
      from_controller ? Unavailable(own_address_ + " does not lead: " + reason_)
                      : ChannelToLeader();
  if (!leader.ok()) {
    return RefuseCall<grpc::ServerGenericBidiReactor>(rpc::ToGrpc(leader.status()));
  }
  return RelayCall(context, origin, *leader,
                   reason_ +
                       ". The leader does not answer; if the command makes a change, check its "
                       "result before you repeat it");
}

}  // namespace drover::lifecycle
