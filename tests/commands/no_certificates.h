// A controller whose hosts are there from the start. It enrolls no others, and no operators.
#ifndef DROVER_TESTS_COMMANDS_NO_CERTIFICATES_H_
#define DROVER_TESTS_COMMANDS_NO_CERTIFICATES_H_

#include "controller/fleet/agents.h"
#include "controller/fleet/fleet_admin.h"
#include "controller/fleet/operator_admin.h"

namespace drover::commands {

class NoCertificates final : public fleet::FleetAdmin, public fleet::OperatorAdmin {
 public:
  explicit NoCertificates(fleet::Agents& agents) : agents_(agents) {}

  std::string FleetName() override { return "test"; }
  std::vector<fleet::HostStatus> ListHosts() override {
    std::vector<fleet::HostStatus> all;
    for (rollout::HostView& view : agents_.Hosts())
      all.push_back({std::move(view), false, {}, FromUnixMillis(4'000'000'000'000)});
    return all;
  }
  std::optional<fleet::HostPlace> WalkHosts(
      const fleet::HostPlace& after,
      const std::function<bool(const fleet::HostStatus&)>& show) override {
    std::optional<fleet::HostPlace> last;
    for (const fleet::HostStatus& host : ListHosts()) {
      if (host.view.name <= after.name) continue;
      last = {host.view.name};
      if (!show(host)) break;
    }
    return last;
  }
  StatusOr<fleet::HostStatus> GetHost(const std::string& name) override {
    for (const fleet::HostStatus& host : ListHosts()) {
      if (host.view.name == name) return host;
    }
    return NotFound("there is no host " + name);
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

  fleet::Agents& agents_;
};

}  // namespace drover::commands

#endif  // DROVER_TESTS_COMMANDS_NO_CERTIFICATES_H_
