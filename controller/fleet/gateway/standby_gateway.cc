#include "controller/fleet/gateway/standby_gateway.h"

#include <atomic>
#include <utility>

#include "common/rpc/refuse_call.h"
#include "drover/agent/v1/gateway.grpc.pb.h"

namespace drover::fleet {

using CallbackGateway = agent::v1::AgentGateway::CallbackService;

class StandbyGateway::Dispatcher final : public CallbackGateway {
 public:
  explicit Dispatcher(std::function<Refusal()> refusal) : refusal_(std::move(refusal)) {}
  void SetGateway(CallbackGateway* gateway) { gateway_ = gateway; }

  grpc::ServerUnaryReactor* Enroll(grpc::CallbackServerContext* context,
                                   const agent::v1::EnrollRequest* request,
                                   agent::v1::EnrollResponse* response) override {
    return Pass(&CallbackGateway::Enroll, context, request, response);
  }
  grpc::ServerUnaryReactor* CheckEnrollment(grpc::CallbackServerContext* context,
                                            const agent::v1::CheckEnrollmentRequest* request,
                                            agent::v1::CheckEnrollmentResponse* response) override {
    return Pass(&CallbackGateway::CheckEnrollment, context, request, response);
  }
  grpc::ServerUnaryReactor* RenewCertificate(
      grpc::CallbackServerContext* context, const agent::v1::RenewCertificateRequest* request,
      agent::v1::RenewCertificateResponse* response) override {
    return Pass(&CallbackGateway::RenewCertificate, context, request, response);
  }
  grpc::ServerBidiReactor<agent::v1::AgentMessage, agent::v1::ControllerMessage>* Connect(
      grpc::CallbackServerContext* context) override {
    return Pass(&CallbackGateway::Connect, context);
  }
  grpc::ServerReadReactor<agent::v1::OutputChunk>* UploadOutput(
      grpc::CallbackServerContext* context, agent::v1::UploadOutputResponse* response) override {
    return Pass(&CallbackGateway::UploadOutput, context, response);
  }
  grpc::ServerBidiReactor<agent::v1::TunnelChunk, agent::v1::TunnelChunk>* Tunnel(
      grpc::CallbackServerContext* context) override {
    return Pass(&CallbackGateway::Tunnel, context);
  }

 private:
  template <typename Reactor, typename Base, typename... Arguments>
  Reactor* Pass(Reactor* (Base::*method)(Arguments...), Arguments... arguments) {
    CallbackGateway* const gateway = gateway_;
    if (gateway != nullptr) return (gateway->*method)(arguments...);
    const Refusal refusal = refusal_();
    agent::v1::Welcome details;
    details.mutable_controllers()->Assign(refusal.controllers.begin(), refusal.controllers.end());
    return rpc::RefuseCall<Reactor>(
        {grpc::StatusCode::UNAVAILABLE, refusal.reason, details.SerializeAsString()});
  }

  const std::function<Refusal()> refusal_;
  std::atomic<CallbackGateway*> gateway_{nullptr};
};

StandbyGateway::StandbyGateway(std::function<Refusal()> refusal)
    : service_(std::make_unique<Dispatcher>(std::move(refusal))) {}

StandbyGateway::~StandbyGateway() = default;

grpc::Service* StandbyGateway::service() { return service_.get(); }

void StandbyGateway::PassCallsTo(grpc::Service* gateway) {
  service_->SetGateway(static_cast<CallbackGateway*>(gateway));
}

}  // namespace drover::fleet
