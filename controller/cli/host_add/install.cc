#include "controller/cli/host_add/install.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <thread>

#include "common/crypto/crypto.h"
#include "controller/cli/local/calls.h"

namespace drover::cli::host_add {
namespace {

using FleetStub = v1::FleetService::Stub;

constexpr int kJoinTokenSeconds = 300;
constexpr Millis kAgentConnectPatience{45'000};
// After that, discovery says what is wrong with a project.
constexpr Millis kAgentReportPatience{15'000};
constexpr Millis kAgentConnectPoll{50};

class HostInstaller {
 public:
  HostInstaller(Session& session, const Setup& setup, Host& host,
                const std::atomic<bool>& interrupted)
      : session_(session), setup_(setup), host_(host), interrupted_(interrupted) {}

  Status Install(const Tell& tell) {
    static const Values kActivities = {
        {"unit", "writing the unit"},     {"agent", "installing the agent"},
        {"policy", "writing the policy"}, {"join", "joining"},
        {"enable", "enabling the agent"}, {"start", "starting the agent"}};
    const std::vector<std::string> steps = host_.plan.Steps();
    if (steps.empty()) return OkStatus();
    DROVER_RETURN_IF_ERROR(FindController(setup_, host_, tell));
    const v1::Host before = Enrolled().value_or(v1::Host());
    for (const std::string& step : steps) {
      tell(kActivities.at(step));
      const Status status = step == "join" ? Join() : host_.shell.Run(step, InputOf(step)).status();
      if (!status.ok()) return Annotate(status, kActivities.at(step) + " failed");
    }
    tell("waiting for the agent to connect");
    return AwaitAgent(before);
  }

 private:
  FleetStub& fleet() { return session_.connection().fleet(); }

  std::string InputOf(const std::string& step) const {
    const HostPlan& plan = host_.plan;
    if (step == "unit") return std::string(kUnitPath) + "\n" + FileHeader(plan.unit) + plan.unit;
    if (step == "agent") return setup_.agent.digest + "\n";
    if (step != "policy") return "";
    const std::optional<std::string>& old = host_.facts.policy;
    return (old ? crypto::Sha256Hex(*old) : "") + "\n" + FileHeader(plan.policy) + plan.policy;
  }

  Status Join() {
    v1::CreateJoinTokenRequest request;
    request.set_uses(1);
    request.mutable_ttl()->set_seconds(kJoinTokenSeconds);
    DROVER_ASSIGN_OR_RETURN(const v1::CreateJoinTokenResponse token,
                            local::Ask(fleet(), &FleetStub::CreateJoinToken, request));
    const HostFacts::Enrollment& earlier = host_.facts.enrollment;
    const std::string lines = host_.plan.name + "\n" + host_.controller_address + "\n" +
                              (earlier.host_id.empty() ? "" : "force") + "\n" + token.token() +
                              "\n";
    Status joined = host_.shell.Run("join", lines).status();
    // A repeated join does not use up the token either.
    if (!joined.ok() || earlier.pending) {
      v1::RevokeJoinTokenRequest unused;
      unused.set_id(token.id());
      local::Ask(fleet(), &FleetStub::RevokeJoinToken, unused).IgnoreError();
    }
    return joined;
  }

  StatusOr<v1::Host> Enrolled() {
    v1::GetHostRequest request;
    request.set_host(host_.plan.name);
    DROVER_ASSIGN_OR_RETURN(const v1::GetHostResponse response,
                            local::Ask(fleet(), &FleetStub::GetHost, request));
    return response.host();
  }

  // Discovery needs a report that was made under the new policy.
  bool HasReported(const v1::Host& now) const {
    const auto is_readable = [this](const v1::HostProject& project) {
      return host_.facts.projects.contains(project.name()) && project.error().empty();
    };
    return !now.engine_version().empty() &&
           (host_.plan.policy.empty() ||
            std::ranges::count_if(now.projects(), is_readable) == std::ssize(host_.facts.projects));
  }

  Status AwaitAgent(const v1::Host& before) {
    const Millis patience = session_.Patience(kAgentConnectPatience);
    const auto began = std::chrono::steady_clock::now();
    while (!interrupted_) {
      DROVER_ASSIGN_OR_RETURN(const v1::Host now, Enrolled());
      const bool is_old_connection =
          host_.plan.starts && before.connected() &&
          now.connected_since().SerializeAsString() == before.connected_since().SerializeAsString();
      const bool connected = now.connected() && !is_old_connection;
      const auto waited = std::chrono::steady_clock::now() - began;
      if (connected && (HasReported(now) || waited > std::min(patience, kAgentReportPatience)))
        return OkStatus();
      if (waited > patience) break;
      std::this_thread::sleep_for(kAgentConnectPoll);
    }
    const std::string cause = host_.shell.Run("status").value_or(Values())["StatusText"];
    return DeadlineExceeded("the agent did not connect within " + FormatDuration(patience) +
                            (cause.empty() ? "" : " (" + cause + ")") +
                            ". See why on the host: journalctl -u drover-agent");
  }

  Session& session_;
  const Setup& setup_;
  Host& host_;
  const std::atomic<bool>& interrupted_;
};

}  // namespace

void InstallHosts(Session& session, const Setup& setup, Hosts& hosts) {
  hosts.ForEach(session.env(), session.ErrView(), [&](Host& host, const Tell& tell) {
    return HostInstaller(session, setup, host, hosts.interrupted).Install(tell);
  });
}

}  // namespace drover::cli::host_add
