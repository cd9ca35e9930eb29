// Decides what `drover host add` changes on a host. Pure.
#ifndef DROVER_CONTROLLER_CLI_HOST_ADD_PLAN_H_
#define DROVER_CONTROLLER_CLI_HOST_ADD_PLAN_H_

#include <string>
#include <vector>

#include "common/base/status.h"
#include "controller/cli/host_add/facts.h"

namespace drover::cli::host_add {

inline constexpr char kPolicyPath[] = "/etc/drover/agent.yaml";
// Where the archive puts it too.
inline constexpr char kUnitPath[] = "/usr/local/lib/systemd/system/drover-agent.service";

// The agent that hosts get.
struct AgentFile {
  std::string bytes, digest, platform;
};

struct FleetHost {
  std::string id, name;
  bool connected = false;
};

// All of it is empty until the controller runs.
struct FleetFacts {
  std::string version, ca_digest, agent_address;
  std::vector<FleetHost> hosts;  // without revoked ones
  bool has_standbys = false;
};

struct HostPlan {
  std::string name;
  bool writes_agent = false;
  std::string unit;      // the text to write; empty if the file stays
  std::string policy;    // the same
  local::Grants grants;  // of `policy`
  bool joins = false;
  bool enables = false;
  bool starts = false;  // or restarts
  std::vector<std::string> notes;

  // The steps of steps.sh that carry it out, in order; empty if nothing changes.
  std::vector<std::string> Steps() const;
};

// Whether the agent can run there. Needs no inspection.
Status CheckRequirements(const HostFacts& host, const AgentFile& agent);

StatusOr<HostPlan> PlanHost(const std::string& destination, const HostFacts& host,
                            const AgentFile& agent, const FleetFacts& fleet);

// Fails if two destinations of one command are one machine, or would get one name.
Status CheckDistinct(const HostFacts& host, const HostPlan& plan, const std::string& other,
                     const HostFacts& other_host, const HostPlan& other_plan);

struct AddressSources {
  std::string chosen;            // --controller-address
  std::string dialed;            // by this command; empty if the controller is on this machine
  std::vector<std::string> own;  // this machine's IP addresses
};

// Where a host may find the controller, the best first. Each may be a list with commas.
// `ssh_client` is the IP address from which the host saw the SSH connection come.
std::vector<std::string> CandidateAddresses(const AddressSources& sources, const FleetFacts& fleet,
                                            const std::string& ssh_client);

}  // namespace drover::cli::host_add

#endif  // DROVER_CONTROLLER_CLI_HOST_ADD_PLAN_H_
