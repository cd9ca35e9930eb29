// Compose as Drover uses it: a handful of verbs on one project.
#ifndef DROVER_AGENT_COMPOSE_PROJECT_COMPOSE_H_
#define DROVER_AGENT_COMPOSE_PROJECT_COMPOSE_H_

#include <string>
#include <vector>

#include "agent/compose/project/project_files.h"
#include "agent/process/command_runner.h"
#include "common/base/status.h"
#include "common/base/time.h"

namespace drover::agent {

// A Compose of this host.
struct ComposeSpelling {
  std::vector<std::string> argv;  // {"docker", "compose"} or {"docker-compose"}
  std::string spelling;           // "docker compose" or "docker-compose"
  std::string version;            // "2.26.1"
  int major = 0;

  bool is_v1() const { return major == 1; }
};

// How one service comes up.
struct UpRequest {
  std::string service;
  bool recreate = false;
  // Whether an image may be pulled that is not on the host.
  bool pull = false;
  // Where Compose reaches the Engine; empty: at its own socket.
  std::string engine_socket = {};
  bool no_recreate = false;
  bool no_start = false;
  bool renew_anonymous_volumes = false;
};

// Each call blocks; its RunOptions bound it. A call that ran is OK whatever its exit status;
// FAILED_PRECONDITION where this host has no Compose, otherwise CommandRunner's errors. Thread
// safe.
class Compose {
 public:
  virtual ~Compose() = default;

  // What is there, found by asking; remembered until Forget.
  virtual std::vector<ComposeSpelling> Spellings() = 0;
  virtual void Forget() = 0;

  // The resolved configuration, services of `profiles` included: JSON from v2, YAML from v1.
  virtual StatusOr<CommandResult> Config(const ProjectPlace& project,
                                         const std::vector<std::string>& profiles,
                                         const RunOptions& options) = 0;
  // `timeout_seconds` below zero leaves the service's own grace period. `engine_socket` is as in
  // UpRequest.
  virtual StatusOr<CommandResult> Stop(const ProjectPlace& project, const std::string& service,
                                       int64_t timeout_seconds, const std::string& engine_socket,
                                       const RunOptions& options) = 0;
  virtual StatusOr<CommandResult> Up(const ProjectPlace& project, const UpRequest& request,
                                     const RunOptions& options) = 0;
  // The command line with which a person does the same as Up, without the service. Runs nothing.
  virtual StatusOr<std::vector<std::string>> UpCommand(const ProjectPlace& project) = 0;
  // `docker pull`, with the credentials of the CLI's configuration. An empty `platform` is the
  // host's own.
  virtual StatusOr<CommandResult> Pull(const std::string& image, const std::string& platform,
                                       const RunOptions& options) = 0;
};

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_PROJECT_COMPOSE_H_
