// Validates a request against the host policy and the project's files. Changes nothing.
#ifndef DROVER_AGENT_COMPOSE_OPERATIONS_OPERATION_VALIDATOR_H_
#define DROVER_AGENT_COMPOSE_OPERATIONS_OPERATION_VALIDATOR_H_

#include "agent/compose/operations/file_operations.h"
#include "agent/compose/operations/job.h"

namespace drover::agent {

// Thread safe.
class OperationValidator {
 public:
  struct Parts {
    ProjectCatalog* catalog = nullptr;
    PolicyFile* policy = nullptr;
    Clock* clock = nullptr;
    FileOperations* files = nullptr;
  };

  explicit OperationValidator(Parts parts) : parts_(parts) {}

  // As HostVerbs::Check.
  v1::OperationError Check(const v1::StartOperation& order);
  // The same checks, returning the project that they read.
  StatusOr<Prepared> Prepare(const v1::StartOperation& order);

 private:
  Status CheckArguments(const v1::StartOperation& order);

  const Parts parts_;
};

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_OPERATIONS_OPERATION_VALIDATOR_H_
