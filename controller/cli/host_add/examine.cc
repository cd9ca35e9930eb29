#include "controller/cli/host_add/examine.h"

#include <vector>

#include "common/base/words.h"
#include "controller/cli/local/login.h"

namespace drover::cli::host_add {
namespace {

constexpr Millis kSshPatience{20'000};
constexpr Millis kSshPromptPatience{300'000};

bool WaitsForSudo(const Host& host) { return host.status.ok() && host.shell.wants_password(); }

// All hosts are tried without prompts first, because prompts of several would mix.
void LogInToHosts(Session& session, const SshProgram& ssh, Hosts& hosts) {
  hosts.ForEach(session.env(), session.ErrView(), [&](Host& host, const Tell& tell) {
    tell("logging in");
    return host.shell.Open(ssh, host.destination, false, session.Patience(kSshPatience));
  });
  if (hosts.interrupted || !session.env().CanAsk()) return;
  for (Host& host : hosts.all) {
    if (host.status.code() == StatusCode::kUnauthenticated)
      host.status = host.shell.Open(ssh, host.destination, true, kSshPromptPatience);
  }
}

// One password for all hosts, and then another for each that refuses it.
void AnswerSudo(Session& session, std::string password, Hosts& hosts) {
  Environment& env = session.env();
  std::vector<std::string> waiting;
  for (const Host& host : hosts.all) {
    if (WaitsForSudo(host)) waiting.push_back(host.destination);
  }
  if (waiting.empty() || hosts.interrupted) return;
  if (password.empty() && env.CanAsk())
    password = local::AskPassword(env, "sudo password of " + ListInWords(waiting));
  hosts.ForEach(env, session.ErrView(), [&](Host& host, const Tell&) {
    return WaitsForSudo(host) && !password.empty() ? host.shell.SendPassword(password) : OkStatus();
  });
  const std::string problem =
      password.empty() ? "sudo needs a password" : "sudo refused the password";
  for (Host& host : hosts.all) {
    while (WaitsForSudo(host) && env.CanAsk() && !hosts.interrupted) {
      const std::string own =
          local::AskPassword(env, problem + ". Password of " + host.destination);
      if (own.empty()) break;
      host.status = host.shell.SendPassword(own);
    }
    if (WaitsForSudo(host))
      host.status =
          PermissionDenied(problem + ". Type it on a terminal, or pass --sudo-password-file");
  }
}

Status ExamineHost(const Setup& setup, Host& host, const Tell& tell) {
  const AgentFile& agent = setup.agent;
  DROVER_ASSIGN_OR_RETURN(const Values values, host.shell.Run("facts"));
  host.facts = HostFacts::From(values);
  DROVER_RETURN_IF_ERROR(CheckRequirements(host.facts, agent));
  if (host.facts.program.digest != agent.digest) {
    tell("copying the agent to a temporary file");
    const std::string header = std::to_string(agent.bytes.size()) + " " + agent.digest + "\n";
    const Status copied = host.shell.Run("copy", header, agent.bytes).status();
    if (!copied.ok()) return Annotate(copied, "cannot copy the agent to /var/tmp");
  }
  tell("looking for OpenSearch");
  DROVER_ASSIGN_OR_RETURN(Values inspection, host.shell.Run("inspect"));
  DROVER_RETURN_IF_ERROR(host.facts.AddInspection(inspection["report"]));
  DROVER_ASSIGN_OR_RETURN(host.plan, PlanHost(host.destination, host.facts, agent, setup.fleet));
  return FindController(setup, host, tell);
}

}  // namespace

Status FindController(const Setup& setup, Host& host, const Tell& tell) {
  if (!host.plan.joins || setup.fleet.ca_digest.empty() || !host.controller_address.empty())
    return OkStatus();
  tell("looking for the controller");
  const std::vector<std::string> candidates =
      CandidateAddresses(setup.addresses, setup.fleet, host.shell.client_address());
  for (const std::string& candidate : candidates) {
    for (const std::string& address : SplitList(candidate)) {
      DROVER_ASSIGN_OR_RETURN(
          const Values answer,
          host.shell.Run("probe", setup.fleet.ca_digest + " " + address + "\n"));
      if (!answer.contains("reached")) continue;
      host.controller_address = candidate;
      return OkStatus();
    }
  }
  return Unavailable("it cannot reach the controller at " + Joined(candidates, " or ") +
                     ". Open that TCP port for it, or pass another --controller-address");
}

void ExamineHosts(Session& session, const Setup& setup, Hosts& hosts) {
  LogInToHosts(session, setup.ssh, hosts);
  AnswerSudo(session, setup.sudo_password, hosts);
  hosts.ForEach(session.env(), session.ErrView(),
                [&](Host& host, const Tell& tell) { return ExamineHost(setup, host, tell); });
  for (auto host = hosts.all.begin(); host != hosts.all.end(); ++host) {
    for (auto other = hosts.all.begin(); other != host && host->status.ok(); ++other) {
      if (!other->status.ok()) continue;
      host->status =
          CheckDistinct(host->facts, host->plan, other->destination, other->facts, other->plan);
    }
  }
}

}  // namespace drover::cli::host_add
