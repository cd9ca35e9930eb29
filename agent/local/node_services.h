// Recognizes the nodes of a project by its files, for when they do not run.
#ifndef DROVER_AGENT_LOCAL_NODE_SERVICES_H_
#define DROVER_AGENT_LOCAL_NODE_SERVICES_H_

#include <optional>
#include <string>

#include "agent/compose/project/project_files.h"
#include "agent/docker/engine.h"
#include "common/health/node_run.h"

namespace drover::agent {

// A text that the nodes of one cluster share. Nothing if the service does not look like a node.
std::optional<std::string> ClusterOfService(const ProjectFiles& files, const std::string& service);

struct DownNode {
  std::string text;     // "has exited with code 1"
  bool failed = false;  // nobody stopped it
};
// Nothing unless the node's process has ended, keeps ending or hangs.
std::optional<DownNode> WhyDown(const ContainerDetail& container, const health::NodeRun& run,
                                Time now);

}  // namespace drover::agent

#endif  // DROVER_AGENT_LOCAL_NODE_SERVICES_H_
