// StopService (verb_service.cc).
#ifndef DROVER_AGENT_COMPOSE_OPERATIONS_STOP_OPERATIONS_H_
#define DROVER_AGENT_COMPOSE_OPERATIONS_STOP_OPERATIONS_H_

#include <string>
#include <utility>

#include "agent/compose/containers/guarded_compose.h"
#include "agent/compose/containers/mount_identity.h"
#include "agent/compose/inspection/node_runs.h"
#include "agent/compose/operations/file_operations.h"
#include "agent/compose/operations/image_operations.h"
#include "agent/compose/operations/job.h"
#include "agent/compose/operations/signal_relay.h"

namespace drover::agent {

// Thread safe.
class StopOperations {
 public:
  struct Parts {
    Engine* engine = nullptr;
    Compose* compose = nullptr;
    ProjectCatalog* catalog = nullptr;
    PolicyFile* policy = nullptr;
    Clock* clock = nullptr;
    GuardedCompose* guarded = nullptr;
    MountIdentity* mounts = nullptr;
    FileOperations* files = nullptr;
    std::string state_dir;
    SignalRelay::Terminate terminate;
    ImageOperations* images = nullptr;
    NodeRuns* runs = nullptr;
  };

  explicit StopOperations(Parts parts) : parts_(std::move(parts)) {}

  StatusOr<v1::OperationEnd> Stop(const Job& job, const Prepared& prepared);
  StatusOr<v1::OperationEnd> ExamineStop(const v1::StopService& verb, const Prepared& prepared,
                                         Time started_at);

 private:
  // The request's timeout, or the service's stop_grace_period if that is longer.
  Millis StopTime(const Job& job, const Prepared& prepared);
  Status ComesBack(const Job& job, const Prepared& prepared, const std::string& id);
  bool CannotRunHooks(const v1::StopService& verb, const std::string& id);
  Status StopByCompose(const Job& job, const Prepared& prepared, const std::string& id,
                       int64_t seconds);
  v1::StopServiceResult StopResult(const ContainerDetail& stopped, Time since, SentSignals sent);

  const Parts parts_;
};

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_OPERATIONS_STOP_OPERATIONS_H_
