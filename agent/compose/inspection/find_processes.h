// Finds the containers that run a program, by the arguments of their processes.
#ifndef DROVER_AGENT_COMPOSE_INSPECTION_FIND_PROCESSES_H_
#define DROVER_AGENT_COMPOSE_INSPECTION_FIND_PROCESSES_H_

#include <string>

#include "agent/docker/engine.h"
#include "common/base/status.h"
#include "common/base/time.h"
#include "drover/agent/v1/gateway.pb.h"

namespace drover::agent {

// Running containers of any kind with a process whose arguments, joined by blanks, hold `text`;
// each once. `proc` is where the system shows its processes. The Engine is asked only where one of
// them has such arguments, and not after `limit`: DEADLINE_EXCEEDED where that was too early.
// FAILED_PRECONDITION where the agent does not see the processes of containers.
StatusOr<v1::FoundProcesses> FindProcesses(Engine* engine, const std::string& proc,
                                           const std::string& text, Millis limit);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_INSPECTION_FIND_PROCESSES_H_
