// The files in a container's writable layer that a new container would not have.
#ifndef DROVER_AGENT_COMPOSE_INSPECTION_WRITABLE_LAYER_H_
#define DROVER_AGENT_COMPOSE_INSPECTION_WRITABLE_LAYER_H_

#include <set>
#include <string>
#include <vector>
#include "agent/compose/inspection/host_processes.h"
#include "agent/docker/engine.h"
#include "drover/agent/v1/gateway.pb.h"

namespace drover::agent {

struct LayerQuestion {
  const ContainerDetail& container;
  const ContainerPreview& next;
  const v1::LayerRules& rules;
  TimeRange last_startup = {};
  std::set<std::string> injected = {};  // configs and secrets, which Compose copies in
  std::chrono::steady_clock::time_point deadline = {};
};

struct LayerChanges {
  std::vector<v1::Difference> differences;
  std::set<std::string> added_at_startup;  // see v1::Comparison
  bool may_have_edits = false;             // likewise
};

// The differences leave out what the entrypoint wrote, since it writes that again. Reads no file's
// contents.
StatusOr<LayerChanges> LayerDifferences(const LayerQuestion& question, Engine* engine);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_INSPECTION_WRITABLE_LAYER_H_
