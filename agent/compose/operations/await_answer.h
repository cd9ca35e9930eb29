// The AwaitAnswer operation.
#ifndef DROVER_AGENT_COMPOSE_OPERATIONS_AWAIT_ANSWER_H_
#define DROVER_AGENT_COMPOSE_OPERATIONS_AWAIT_ANSWER_H_

#include <string>

#include "agent/compose/operations/job.h"

namespace drover::agent {

// Fails if the agent cannot tell whether the service answers.
StatusOr<v1::OperationEnd> AwaitAnswer(const Job& job, Engine* engine, ProjectCatalog* catalog,
                                       const std::string& proc);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_OPERATIONS_AWAIT_ANSWER_H_
