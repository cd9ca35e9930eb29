// Passes a request to the class that implements its operation, to run it or, after a crash, to
// examine its result (examine.cc).
#ifndef DROVER_AGENT_COMPOSE_OPERATIONS_OPERATION_RUNNER_H_
#define DROVER_AGENT_COMPOSE_OPERATIONS_OPERATION_RUNNER_H_

#include "agent/compose/operations/file_operations.h"
#include "agent/compose/operations/image_operations.h"
#include "agent/compose/operations/job.h"
#include "agent/compose/operations/operation_validator.h"
#include "agent/compose/operations/start_operations.h"
#include "agent/compose/operations/stop_operations.h"
#include "agent/compose/operations/volume_operations.h"
#include "agent/compose/trial/trials.h"

namespace drover::agent {

// Thread safe.
class OperationRunner {
 public:
  struct Parts {
    Engine* engine = nullptr;
    ProjectCatalog* catalog = nullptr;
    Clock* clock = nullptr;
    OperationValidator* validator = nullptr;
    ImageOperations* images = nullptr;
    FileOperations* files = nullptr;
    StopOperations* stops = nullptr;
    StartOperations* starts = nullptr;
    VolumeOperations* volumes = nullptr;
    Trials* trials = nullptr;
    Millis engine_wait{};
    std::string proc;
  };

  explicit OperationRunner(Parts parts) : parts_(std::move(parts)) {}

  // As in HostVerbs.
  v1::OperationEnd Run(const v1::StartOperation& order, const HostVerbs::Progress& progress,
                       const StopRequest& stop);
  v1::OperationEnd Examine(const v1::StartOperation& order, Time started_at);

 private:
  SteadyTime DeadlineOf(const v1::StartOperation& order);
  StatusOr<v1::OperationEnd> Dispatch(const Job& job, const Prepared& prepared);
  StatusOr<v1::OperationEnd> DispatchExamine(const v1::StartOperation& order, Time started_at);
  void WaitForEngine();

  const Parts parts_;
};

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_OPERATIONS_OPERATION_RUNNER_H_
