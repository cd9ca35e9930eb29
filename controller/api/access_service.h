#ifndef DROVER_CONTROLLER_API_ACCESS_SERVICE_H_
#define DROVER_CONTROLLER_API_ACCESS_SERVICE_H_

#include <string>

#include "controller/api/convert/convert.h"
#include "controller/api/desk.h"
#include "controller/api/sign_ins.h"
#include "controller/fleet/operator_admin.h"
#include "controller/jobs/parts.h"
#include "drover/control/v1/access.grpc.pb.h"

namespace drover::api {

class AccessService final : public pb::AccessService::CallbackService {
 public:
  // All outlive the service.
  AccessService(Desk& desk, const jobs::Parts& parts, fleet::OperatorAdmin& operators,
                SignIns& sign_ins)
      : desk_(desk), parts_(parts), operators_(operators), sign_ins_(sign_ins) {}

  grpc::ServerUnaryReactor* CreateOperator(grpc::CallbackServerContext* context,
                                           const pb::CreateOperatorRequest* request,
                                           pb::CreateOperatorResponse* response) override;
  grpc::ServerUnaryReactor* ListOperators(grpc::CallbackServerContext* context,
                                          const pb::ListOperatorsRequest* request,
                                          pb::ListOperatorsResponse* response) override;
  grpc::ServerUnaryReactor* RevokeOperator(grpc::CallbackServerContext* context,
                                           const pb::RevokeOperatorRequest* request,
                                           pb::RevokeOperatorResponse* response) override;
  grpc::ServerUnaryReactor* RenewOperator(grpc::CallbackServerContext* context,
                                          const pb::RenewOperatorRequest* request,
                                          pb::RenewOperatorResponse* response) override;
  grpc::ServerUnaryReactor* GetCaller(grpc::CallbackServerContext* context,
                                      const pb::GetCallerRequest* request,
                                      pb::GetCallerResponse* response) override;
  grpc::ServerUnaryReactor* CreateSignIn(grpc::CallbackServerContext* context,
                                         const pb::CreateSignInRequest* request,
                                         pb::CreateSignInResponse* response) override;
  grpc::ServerUnaryReactor* RedeemSignIn(grpc::CallbackServerContext* context,
                                         const pb::RedeemSignInRequest* request,
                                         pb::RedeemSignInResponse* response) override;
  grpc::ServerUnaryReactor* AnnouncePage(grpc::CallbackServerContext* context,
                                         const pb::AnnouncePageRequest* request,
                                         pb::AnnouncePageResponse* response) override;

 private:
  // A line of the fleet's history: who did what.
  void Record(const std::string& kind, const std::string& text, const Caller& caller);

  Desk& desk_;
  const jobs::Parts& parts_;
  fleet::OperatorAdmin& operators_;
  SignIns& sign_ins_;
};

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_ACCESS_SERVICE_H_
