// A container's processes, read from the host's process table.
#ifndef DROVER_AGENT_DOCKER_PROCESS_TREE_H_
#define DROVER_AGENT_DOCKER_PROCESS_TREE_H_

#include "agent/docker/engine.h"

namespace drover::agent {

// The main process and its descendants. FAILED_PRECONDITION if `proc` does not show that process,
// as in another PID namespace.
StatusOr<std::vector<ContainerProcess>> ReadProcessTree(const std::string& proc,
                                                        const ContainerDetail& container);

}  // namespace drover::agent

#endif  // DROVER_AGENT_DOCKER_PROCESS_TREE_H_
