// A controller that enrolls no hosts and no operators.
#ifndef DROVER_TESTS_NIGHTS_NO_CERTIFICATES_H_
#define DROVER_TESTS_NIGHTS_NO_CERTIFICATES_H_

#include "controller/fleet/fleet_admin.h"
#include "controller/fleet/operator_admin.h"

namespace drover::nights {

class NoCertificates final : public fleet::FleetAdmin, public fleet::OperatorAdmin {
 public:
  std::string FleetName() override { return "nights"; }
  std::vector<fleet::HostStatus> ListHosts() override { return {}; }
  std::optional<fleet::HostPlace> WalkHosts(
      const fleet::HostPlace& /*after*/,
      const std::function<bool(const fleet::HostStatus&)>& /*show*/) override {
    return std::nullopt;
  }
  int64_t Subscribe(std::function<void(const fleet::HostStatus&)> /*changed*/) override {
    return 0;
  }
  void Unsubscribe(int64_t /*subscription*/) override {}
  std::vector<store::OperatorRecord> List() override { return {}; }
  Status AdmitPerson(const std::string& /*name*/) override { return OkStatus(); }
  StatusOr<fleet::NewToken> CreateToken(Millis /*ttl*/, int /*uses*/) override { return None(); }
  StatusOr<std::vector<fleet::TokenStatus>> ListTokens() override { return None(); }
  StatusOr<fleet::TokenStatus> RevokeToken(const std::string& /*id*/) override { return None(); }
  StatusOr<fleet::HostStatus> GetHost(const std::string& /*host*/) override { return None(); }
  StatusOr<fleet::HostStatus> RevokeHost(const std::string& /*host*/) override { return None(); }
  StatusOr<fleet::HostStatus> CordonHost(const std::string& /*host*/) override { return None(); }
  StatusOr<fleet::HostStatus> UncordonHost(const std::string& /*host*/) override { return None(); }
  StatusOr<fleet::NewOperator> Create(const fleet::OperatorRequest& /*request*/) override {
    return None();
  }
  StatusOr<store::OperatorRecord> Revoke(const std::string& /*name*/) override { return None(); }
  Status Admit(const std::string& /*name*/,
               const fleet::OperatorCertificate& /*present*/) override {
    return None();
  }

 private:
  static Status None() { return NotFound("there are no certificates"); }
};

}  // namespace drover::nights

#endif  // DROVER_TESTS_NIGHTS_NO_CERTIFICATES_H_
