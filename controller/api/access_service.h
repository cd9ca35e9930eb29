#ifndef DROVER_CONTROLLER_API_ACCESS_SERVICE_H_
#define DROVER_CONTROLLER_API_ACCESS_SERVICE_H_

#include <string>

#include "controller/api/convert/convert.h"
#include "controller/api/server/service.h"
#include "controller/api/sign_ins.h"
#include "controller/fleet/operator_admin.h"
#include "controller/jobs/parts.h"
#include "drover/control/v1/access.pb.h"

namespace drover::api {

class AccessService final : public Service {
 public:
  // All outlive the service.
  AccessService(Desk& desk, const jobs::Parts& parts, fleet::OperatorAdmin& operators,
                SignIns& sign_ins)
      : desk_(desk), parts_(parts), operators_(operators), sign_ins_(sign_ins) {}

  Handler CreateOperator();
  Handler ListOperators();
  Handler RevokeOperator();
  Handler RenewOperator();
  Handler GetCaller();
  Handler CreateSignIn();
  Handler RedeemSignIn();
  Handler AnnouncePage();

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
