// What the host's process list says about a container and its project.
#ifndef DROVER_AGENT_COMPOSE_INSPECTION_HOST_PROCESSES_H_
#define DROVER_AGENT_COMPOSE_INSPECTION_HOST_PROCESSES_H_

#include <string>
#include <vector>
#include "agent/compose/project/project_files.h"
#include "agent/docker/engine.h"

namespace drover::agent {

struct TimeRange {
  Time from{}, until{};
  bool is_estimate = false;
  bool Contains(Time time) const { return from <= time && time <= until; }
};

// When the entrypoint last ran: from the container's start until its server began. An estimate if
// no server is visible.
TimeRange LastStartup(const std::string& proc, const ContainerDetail& container,
                      const std::vector<ContainerProcess>& processes);

// Process IDs of each `compose up` of `project` that stays attached. An error if the agent cannot
// see the host's processes, or cannot tell the project of one.
StatusOr<std::vector<int64_t>> ForegroundCompose(const std::string& proc,
                                                 const ProjectPlace& project,
                                                 const ContainerDetail& container);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_INSPECTION_HOST_PROCESSES_H_
