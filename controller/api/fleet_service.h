#ifndef DROVER_CONTROLLER_API_FLEET_SERVICE_H_
#define DROVER_CONTROLLER_API_FLEET_SERVICE_H_

#include "controller/api/convert/convert.h"
#include "controller/api/desk.h"
#include "controller/api/sign_ins.h"
#include "controller/jobs/discovery.h"
#include "controller/jobs/parts.h"
#include "drover/control/v1/fleet.grpc.pb.h"

namespace drover::api {

// What agents and remote operators dial: the address of each controller, separated by commas.
std::string ControllerAddresses(const jobs::ControllerInfo& info);

class FleetService final : public pb::FleetService::CallbackService {
 public:
  FleetService(Desk& desk, const jobs::Parts& parts, SignIns& sign_ins)
      : desk_(desk), parts_(parts), sign_ins_(sign_ins), discovery_(parts, kMostSurveys) {}

  // To be called when the desk has shut down.
  void Shutdown() { discovery_.Shutdown(); }

  grpc::ServerUnaryReactor* GetController(grpc::CallbackServerContext* context,
                                          const pb::GetControllerRequest* request,
                                          pb::GetControllerResponse* response) override;
  grpc::ServerUnaryReactor* HandOver(grpc::CallbackServerContext* context,
                                     const pb::HandOverRequest* request,
                                     pb::HandOverResponse* response) override;
  grpc::ServerUnaryReactor* ListHosts(grpc::CallbackServerContext* context,
                                      const pb::ListHostsRequest* request,
                                      pb::ListHostsResponse* response) override;
  grpc::ServerWriteReactor<pb::StreamHostsResponse>* StreamHosts(
      grpc::CallbackServerContext* context, const pb::StreamHostsRequest* request) override;
  grpc::ServerUnaryReactor* GetHost(grpc::CallbackServerContext* context,
                                    const pb::GetHostRequest* request,
                                    pb::GetHostResponse* response) override;
  grpc::ServerWriteReactor<pb::WatchHostsResponse>* WatchHosts(
      grpc::CallbackServerContext* context, const pb::WatchHostsRequest* request) override;
  grpc::ServerUnaryReactor* CreateJoinToken(grpc::CallbackServerContext* context,
                                            const pb::CreateJoinTokenRequest* request,
                                            pb::CreateJoinTokenResponse* response) override;
  grpc::ServerUnaryReactor* ListJoinTokens(grpc::CallbackServerContext* context,
                                           const pb::ListJoinTokensRequest* request,
                                           pb::ListJoinTokensResponse* response) override;
  grpc::ServerUnaryReactor* RevokeJoinToken(grpc::CallbackServerContext* context,
                                            const pb::RevokeJoinTokenRequest* request,
                                            pb::RevokeJoinTokenResponse* response) override;
  grpc::ServerUnaryReactor* RevokeHost(grpc::CallbackServerContext* context,
                                       const pb::RevokeHostRequest* request,
                                       pb::RevokeHostResponse* response) override;
  grpc::ServerUnaryReactor* CordonHost(grpc::CallbackServerContext* context,
                                       const pb::CordonHostRequest* request,
                                       pb::CordonHostResponse* response) override;
  grpc::ServerUnaryReactor* UncordonHost(grpc::CallbackServerContext* context,
                                         const pb::UncordonHostRequest* request,
                                         pb::UncordonHostResponse* response) override;
  grpc::ServerUnaryReactor* DrainHost(grpc::CallbackServerContext* context,
                                      const pb::DrainHostRequest* request,
                                      pb::DrainHostResponse* response) override;
  grpc::ServerUnaryReactor* UndrainHost(grpc::CallbackServerContext* context,
                                        const pb::UndrainHostRequest* request,
                                        pb::UndrainHostResponse* response) override;
  grpc::ServerWriteReactor<pb::TailLogResponse>* TailLog(
      grpc::CallbackServerContext* context, const pb::TailLogRequest* request) override;
  grpc::ServerUnaryReactor* ListLeftovers(grpc::CallbackServerContext* context,
                                          const pb::ListLeftoversRequest* request,
                                          pb::ListLeftoversResponse* response) override;
  grpc::ServerUnaryReactor* RemoveLeftover(grpc::CallbackServerContext* context,
                                           const pb::RemoveLeftoverRequest* request,
                                           pb::RemoveLeftoverResponse* response) override;
  grpc::ServerWriteReactor<pb::StreamClustersResponse>* StreamClusters(
      grpc::CallbackServerContext* context, const pb::StreamClustersRequest* request) override;

 private:
  static constexpr size_t kMostSurveys = 10'000;

  // A line of the fleet's history: who did what.
  void Record(const std::string& kind, const std::string& host, const std::string& text,
              const Caller& caller);

  Desk& desk_;
  const jobs::Parts& parts_;
  SignIns& sign_ins_;
  jobs::Discovery discovery_;
};

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_FLEET_SERVICE_H_
