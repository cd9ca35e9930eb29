#include "controller/lifecycle/front.h"

#include <chrono>

#include "common/rpc/channel.h"
#include "common/rpc/refuse_call.h"
#include "controller/api/server/authorize.h"
#include "controller/fleet/identity.h"
#include "controller/lifecycle/relay.h"

namespace drover::lifecycle {
namespace {

// A channel keeps the certificate that it was made with.
constexpr Millis kRelayChannelLife = std::chrono::hours(24);

}  // namespace

Front::Front(std::string own_address, std::string fleet, Peers* peers)
    : own_address_(std::move(own_address)),
      fleet_(std::move(fleet)),
      peers_(peers),
      agents_([this] { return AgentRefusal(); }) {}

Front::~Front() { Stop(); }

void Front::AddTo(grpc::ServerBuilder& builder) {
  builder.RegisterService(agents_.service());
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
  agents_.PassCallsTo(gateway);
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

fleet::StandbyGateway::Refusal Front::AgentRefusal() {
  const std::lock_guard lock(mutex_);
  return {reason_, peers_ == nullptr ? std::vector<std::string>() : peers_->AddressesForAgents()};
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
    return rpc::RefuseCall<grpc::ServerGenericBidiReactor>(rpc::ToGrpc(leader.status()));
  }
  return RelayCall(context, origin, *leader,
                   reason_ +
                       ". The leader does not answer; if the command makes a change, check its "
                       "result before you repeat it");
}

}  // namespace drover::lifecycle
