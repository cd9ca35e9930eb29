// What was observed on a host, read from the answers of steps.sh. Pure.
#ifndef DROVER_CONTROLLER_CLI_HOST_ADD_FACTS_H_
#define DROVER_CONTROLLER_CLI_HOST_ADD_FACTS_H_

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "controller/cli/local/policy.h"

namespace drover::cli::host_add {

struct HostFacts {
  // From the step `facts`.
  static HostFacts From(std::map<std::string, std::string> values);
  // Adds the output of `drover-agent inspect`.
  Status AddInspection(const std::string& json);

  std::string platform;  // "Linux x86_64"
  std::string hostname, boot_id;
  bool has_systemd = false;
  bool has_docker = false, docker_is_snap = false;
  bool used_single_host_mode = false;

  struct Unit {
    std::string path;  // empty if there is none
    bool masked = false, enabled = false, active = false;
    bool runs_program = false;  // and not a file that was replaced since
    bool customized = false;    // with another program, policy or state directory
  } unit;

  struct Program {
    std::string path;             // where the agent is or belongs
    std::string digest, version;  // empty if it is not installed
    bool packaged = false;
  } program;

  struct Enrollment {
    std::string host_id;  // empty if it is not enrolled
    std::string host_name, controller, ca_digest;
    bool pending = false;  // a join got no answer
  } enrollment;

  std::string offered_version;                  // of the agent that would be installed
  std::map<std::string, std::string> projects;  // their directories, by name
  local::Grants needs;
  std::optional<std::string> policy;
  std::vector<std::string> denied;  // needs that `policy` does not cover
};

// As `uname -sm` prints it; empty unless `program` is an ELF file for amd64 or arm64.
std::string PlatformOf(const std::string& program);

}  // namespace drover::cli::host_add

#endif  // DROVER_CONTROLLER_CLI_HOST_ADD_FACTS_H_
