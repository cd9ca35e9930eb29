// Which containers run a program, as the control services see it.
#ifndef DROVER_CONTROLLER_FLEET_PROCESS_SEARCH_H_
#define DROVER_CONTROLLER_FLEET_PROCESS_SEARCH_H_

#include <functional>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "common/base/time.h"
#include "controller/model/operation.h"

namespace drover::fleet {

struct FoundProcess {
  std::string container;         // its name
  std::string project, service;  // empty where Compose did not make the container
  std::string stack = {};        // of Docker Swarm
  bool operator==(const FoundProcess&) const = default;
};

struct FoundProcesses {
  std::vector<FoundProcess> processes;
  // Those of them that the agent told along; whoever misses one asks for it.
  std::vector<rollout::ProjectView> projects;
};

// Thread safe; no call blocks.
class ProcessSearch {
 public:
  virtual ~ProcessSearch() = default;

  // Processes in the host's running containers whose arguments hold `text`, and their projects with
  // the values of these variables. `done` is called once, from another thread; UNAVAILABLE where
  // the agent is away.
  virtual void FindProcesses(const std::string& host, const std::string& text,
                             const std::vector<std::string>& environment_keys, Millis timeout,
                             std::function<void(StatusOr<FoundProcesses>)> done) = 0;
};

}  // namespace drover::fleet

#endif  // DROVER_CONTROLLER_FLEET_PROCESS_SEARCH_H_
