#include "controller/cli/host_add/plan.h"

#include <re2/re2.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <array>

#include "common/base/printed_commands.h"
#include "common/base/words.h"
#include "common/yaml/yaml_file.h"
#include "controller/cli/host_add/embedded.h"
#include "controller/cli/host_add/ssh.h"
#include "controller/cli/local/cluster_file.h"

namespace drover::cli::host_add {
namespace {

constexpr char kNameAdvice[] = "To choose another name, use it as a Host alias in ~/.ssh/config";
constexpr size_t kMostCandidates = 6;

std::array<int, 3> ReleaseNumbers(const std::string& version) {
  int major = 0, minor = 0, patch = 0;
  RE2::PartialMatch(version, R"(^(\d+)\.(\d+)\.(\d+))", &major, &minor, &patch);
  return {major, minor, patch};
}

// Builds of one release have no order. The controller is upgraded first, so its build is the
// newest.
std::string WhyAgentStays(const HostFacts& host, const FleetFacts& fleet) {
  if (host.program.packaged) return "a package owns it; update that package";
  if (ReleaseNumbers(host.program.version) > ReleaseNumbers(host.offered_version))
    return "it is newer than " + host.offered_version;
  if (!host.program.version.empty() && !fleet.version.empty() &&
      host.offered_version != fleet.version) {
    return "the agent on this machine is " + host.offered_version + ", but the controller is " +
           fleet.version;
  }
  return "";
}

void PlanAgent(const HostFacts& host, const AgentFile& agent, const FleetFacts& fleet,
               HostPlan& plan) {
  if (host.program.digest != agent.digest) {
    const std::string why = WhyAgentStays(host, fleet);
    plan.writes_agent = why.empty();
    if (!why.empty() && host.program.version != host.offered_version)
      plan.notes.push_back("agent " + host.program.version + " stays: " + why);
  }
  if (host.unit.path.empty() || (plan.writes_agent && host.unit.path == kUnitPath)) {
    const std::string packaged = "/usr/bin/drover-agent";
    plan.unit = kAgentUnit;
    plan.unit.replace(plan.unit.find(packaged), packaged.size(), host.program.path);
    RE2::Replace(&plan.unit, "Documentation=.*\n", "");  // the manual is not copied
  }
}

// Its comments differ between releases.
bool IsPackagedPolicy(const std::string& text) {
  const auto has_its_values = [](const YAML::Node& root) {
    return YAML::Dump(root) == YAML::Dump(YAML::Load(kPackagedPolicy));
  };
  return yaml::ReadAs<bool>(text, kPolicyPath, has_its_values).value_or(false);
}

Status PlanPolicy(const HostFacts& host, HostPlan& plan) {
  const bool is_generated = host.policy && local::IsGenerated(*host.policy);
  if (host.policy && !is_generated && !IsPackagedPolicy(*host.policy)) {
    plan.notes.push_back(
        std::string(kPolicyPath) + " is your own, and stays" +
        (host.denied.empty() ? "" : ". It does not allow " + Joined(host.denied, "; ")));
    return OkStatus();
  }
  plan.grants = host.needs;
  // A rollback needs the earlier grants.
  if (is_generated)
    DROVER_RETURN_IF_ERROR(local::AddGrantsOf(*host.policy, kPolicyPath, plan.grants));
  plan.policy = local::MarkGenerated(local::PolicyText(plan.grants),
                                     "Once you edit it, drover host add leaves it alone.");
  if (plan.policy == host.policy) plan.policy.clear();
  return OkStatus();
}

Status PlanJoin(const std::string& destination, const HostFacts& host, const FleetFacts& fleet,
                HostPlan& plan) {
  plan.joins = true;
  if (const std::string typed = NameInDestination(destination); !typed.empty()) plan.name = typed;
  if (plan.name.empty()) plan.name = NameInDestination(host.hostname);
  if (plan.name.empty()) {
    return InvalidArgument("its host name `" + host.hostname + "` cannot name it in a fleet. " +
                           kNameAdvice);
  }
  // The controller recognizes a repeated join, and refuses any other.
  if (!host.enrollment.pending &&
      std::ranges::count(fleet.hosts, plan.name, &FleetHost::name) > 0) {
    return AlreadyExists("another machine is enrolled as " + plan.name +
                         ", or this one has lost its identity. To replace it, first run `" +
                         printed::RevokeHost(plan.name) + "`. " + kNameAdvice);
  }
  if (!host.enrollment.host_id.empty()) {
    plan.notes.emplace_back("the controller has revoked or forgotten this host; it enrolls again");
  } else if (host.used_single_host_mode) {
    plan.notes.emplace_back(
        "single-host mode ends on this host, and its upgrades can no longer be rolled back");
  }
  return OkStatus();
}

}  // namespace

std::vector<std::string> HostPlan::Steps() const {
  std::vector<std::string> steps;
  // The unit comes first: after an interruption, only an old agent shows that it may be old too.
  if (!unit.empty()) steps.emplace_back("unit");
  if (writes_agent) steps.emplace_back("agent");
  if (!policy.empty()) steps.emplace_back("policy");
  if (joins) steps.emplace_back("join");
  if (enables) steps.emplace_back("enable");
  if (starts) steps.emplace_back("start");
  return steps;
}

Status CheckRequirements(const HostFacts& host, const AgentFile& agent) {
  if (host.platform != agent.platform) {
    return FailedPrecondition("its architecture is " + host.platform + ", but the agent is for " +
                              agent.platform + ". Pass a build for this host with --agent");
  }
  if (!host.has_systemd) {
    return FailedPrecondition(
        "systemd does not run there. Install the agent by hand, or run it in a container");
  }
  if (!host.has_docker) {
    return FailedPrecondition(
        "Docker does not run there (no /var/run/docker.sock). Install or start it; with Podman or "
        "rootless Docker, install the agent by hand");
  }
  if (host.docker_is_snap) {
    return FailedPrecondition(
        "Docker there is from the snap, whose confinement keeps Compose from the agent's files. "
        "Drover needs Docker from a distribution package; the snap's volumes do not move there by "
        "themselves");
  }
  if (host.unit.masked) {
    return FailedPrecondition(
        "drover-agent.service is masked. To allow it, run there: systemctl unmask drover-agent");
  }
  return OkStatus();
}

StatusOr<HostPlan> PlanHost(const std::string& destination, const HostFacts& host,
                            const AgentFile& agent, const FleetFacts& fleet) {
  const HostFacts::Enrollment& enrollment = host.enrollment;
  if (!enrollment.host_id.empty() && enrollment.ca_digest != fleet.ca_digest) {
    return FailedPrecondition("it belongs to another controller, at " + enrollment.controller +
                              ". To move it, revoke it there, and delete "
                              "/var/lib/drover-agent/identity.json on the host");
  }
  const auto known = std::ranges::find(fleet.hosts, enrollment.host_id, &FleetHost::id);
  const bool connected = known != fleet.hosts.end() && known->connected;
  HostPlan plan;
  plan.name = enrollment.host_name;
  if (connected && (host.unit.customized || !host.unit.active)) {
    plan.notes.emplace_back("its agent is connected, but not through the standard service");
    return plan;
  }
  if (host.unit.customized) {
    return FailedPrecondition(
        "its drover-agent.service names another program, policy or state directory. Set up this "
        "agent by hand, or remove those settings");
  }
  if (known == fleet.hosts.end()) DROVER_RETURN_IF_ERROR(PlanJoin(destination, host, fleet, plan));
  PlanAgent(host, agent, fleet, plan);
  DROVER_RETURN_IF_ERROR(PlanPolicy(host, plan));
  plan.enables = !host.unit.enabled;
  plan.starts = !connected || plan.writes_agent || !host.unit.runs_program;
  return plan;
}

Status CheckDistinct(const HostFacts& host, const HostPlan& plan, const std::string& other,
                     const HostFacts& other_host, const HostPlan& other_plan) {
  // System containers may share a boot ID.
  if (host.boot_id == other_host.boot_id && host.hostname == other_host.hostname)
    return AlreadyExists("it is the same machine as " + other + ". Name it only once");
  if (plan.name != other_plan.name) return OkStatus();
  return AlreadyExists(other + " is called " + plan.name + " too. " + kNameAdvice);
}

std::vector<std::string> CandidateAddresses(const AddressSources& sources, const FleetFacts& fleet,
                                            const std::string& ssh_client) {
  if (!sources.chosen.empty()) return {sources.chosen};
  std::vector<std::string> addresses = {fleet.agent_address};
  if (fleet.has_standbys || sources.dialed == fleet.agent_address) return addresses;
  if (!sources.dialed.empty()) return {fleet.agent_address, sources.dialed};
  // Otherwise the host has seen a jump host, or this machine's public address.
  const bool is_direct = std::ranges::count(sources.own, ssh_client) > 0;
  std::vector<std::string> ips = is_direct ? std::vector<std::string>() : sources.own;
  if (!ssh_client.empty()) ips.insert(ips.begin(), ssh_client);
  const std::string port = fleet.agent_address.substr(fleet.agent_address.rfind(':') + 1);
  for (const std::string& ip : ips) {
    std::string address = (ip.find(':') == std::string::npos ? ip : "[" + ip + "]") + ":" + port;
    if (address != fleet.agent_address && addresses.size() < kMostCandidates)
      addresses.push_back(std::move(address));
  }
  return addresses;
}

}  // namespace drover::cli::host_add
