// Runs Compose for one service, behind a guard that keeps it from changing anything else.
#ifndef DROVER_AGENT_COMPOSE_CONTAINERS_GUARDED_COMPOSE_H_
#define DROVER_AGENT_COMPOSE_CONTAINERS_GUARDED_COMPOSE_H_

#include <atomic>
#include <memory>
#include <string>
#include <utility>

#include "agent/compose/project/project_catalog.h"

namespace drover::agent {

// An open guard, and the socket that Compose is given.
struct Guarded {
  std::unique_ptr<EngineGuard> guard;
  std::string socket;
};

// Thread safe. Use one per state directory: it numbers the sockets there.
class GuardedCompose {
 public:
  struct Parts {
    Engine* engine = nullptr;
    Compose* compose = nullptr;
    ProjectCatalog* catalog = nullptr;
    std::string state_dir;
  };

  explicit GuardedCompose(Parts parts) : parts_(std::move(parts)) {}

  // Adds the socket and the service's labels to `rules`.
  StatusOr<Guarded> GuardService(const std::string& project, const std::string& service,
                                 GuardRules rules);
  Status GuardedUp(const ProjectPlace& place, const ProjectFiles& files, UpRequest request,
                   const GuardRules& rules, const RunOptions& options);
  // The container that `up` would create. `guarded` is the guard of a dry run (dry_run_up.cc).
  StatusOr<ContainerPreview> DryRunUp(const ProjectPlace& place, const std::string& service,
                                      const Guarded& guarded, const RunOptions& options);

  // As CommandFailure, but ENGINE_DOWN if the Engine no longer responds, whatever Compose printed.
  Status FailureOf(const std::string& what, const StatusOr<CommandResult>& result);
  // The guard's refusal, or else the command's failure.
  Status FailureOf(const std::string& what, const Guarded& guarded,
                   const StatusOr<CommandResult>& result);

 private:
  const Parts parts_;
  std::atomic<uint64_t> next_guard_{0};
};

// INVALID_PROJECT if Compose would run a program for the service, which no guard can contain.
Status RefuseHostProgram(const ResolvedConfig& config, const std::string& service);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_CONTAINERS_GUARDED_COMPOSE_H_
