// Watches the Engine's events for containers of the projects that the policy allows (watch.cc).
#ifndef DROVER_AGENT_COMPOSE_INSPECTION_CONTAINER_WATCHER_H_
#define DROVER_AGENT_COMPOSE_INSPECTION_CONTAINER_WATCHER_H_

#include <memory>
#include <mutex>

#include "agent/docker/engine.h"
#include "agent/policy/policy_file.h"

namespace drover::agent {

// Thread safe.
class ContainerWatcher {
 public:
  struct Parts {
    Engine* engine = nullptr;
    PolicyFile* policy = nullptr;
  };

  explicit ContainerWatcher(Parts parts) : parts_(parts) {}

  // As in HostVerbs.
  bool WaitForChange(Millis timeout);

 private:
  bool IsOurs(const EngineEvent& event);

  const Parts parts_;
  std::mutex watch_mutex_;
  std::unique_ptr<EventStream> events_;
  bool watched_before_ = false;
  bool engine_lost_ = false;
};

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_INSPECTION_CONTAINER_WATCHER_H_
