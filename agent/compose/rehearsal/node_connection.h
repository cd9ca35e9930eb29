// Passes HTTP requests to the node of a rehearsal, from inside its container.
#ifndef DROVER_AGENT_COMPOSE_REHEARSAL_NODE_CONNECTION_H_
#define DROVER_AGENT_COMPOSE_REHEARSAL_NODE_CONNECTION_H_

#include <memory>
#include <mutex>
#include <string>

#include "agent/compose/verbs.h"
#include "agent/docker/container_http.h"
#include "drover/agent/v1/rehearsal.pb.h"

namespace drover::agent {

// Serves one container. Thread safe.
class NodeConnection {
 public:
  // A long answer is returned in parts; see CallRehearsal.offset.
  StatusOr<v1::RehearsalAnswer> Send(Engine* engine, const std::string& container, uint16_t port,
                                     const v1::CallRehearsal& call, const StopRequest& stop);

 private:
  StatusOr<v1::RehearsalAnswer> PartAt(uint64_t offset);

  std::mutex mutex_;
  std::unique_ptr<CommandStream> stream_;
  HttpAnswer last_{};
};

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_REHEARSAL_NODE_CONNECTION_H_
