// Connections to containers through their agents, as the REST client sees them.
#ifndef DROVER_CONTROLLER_FLEET_TUNNELS_H_
#define DROVER_CONTROLLER_FLEET_TUNNELS_H_

#include <memory>
#include <string>

#include "common/base/status.h"
#include "controller/model/agent_endpoint.h"

namespace drover::fleet {

struct TunnelReport {
  // A new connection reached the container. If false, none did, and none will.
  bool opened = false;
  // Why the last one that did not failed. UNAVAILABLE and DEADLINE_EXCEEDED can pass by themselves.
  Status failure = {};
};

// A Unix socket whose connections lead to one container.
class TunnelListener {
 public:
  // Calls Finish.
  virtual ~TunnelListener() = default;
  virtual const std::string& path() const = 0;
  // Stops listening. Open connections stay for the next listener of the same name; until then they
  // are idle, and may be closed.
  virtual TunnelReport Finish() = 0;
};

// Thread safe.
class Tunnels {
 public:
  virtual ~Tunnels() = default;
  // `name` is a short file name that stands for `endpoint`, and has one listener at a time. Fails
  // like TunnelReport::failure. Just after the controller starts, waits for the agent to reconnect.
  virtual StatusOr<std::unique_ptr<TunnelListener>> Listen(const rollout::AgentEndpoint& endpoint,
                                                           const std::string& name) = 0;
};

}  // namespace drover::fleet

#endif  // DROVER_CONTROLLER_FLEET_TUNNELS_H_
