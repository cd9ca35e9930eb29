// `drover-agent inspect`: what single-host mode needs to know before it starts anything.
#ifndef DROVER_AGENT_LOCAL_INSPECT_H_
#define DROVER_AGENT_LOCAL_INSPECT_H_

#include <string>

#include "common/base/status.h"

namespace drover::agent {

// Describes the projects that `path` means, as JSON. Changes nothing.
//   projects       their names and directories
//   project_roots, images, reach   what a host policy must allow for them
//   starting       containers of nodes that were just started and do not listen yet
//   problem        why OpenSearch runs in none of them; empty if it does
// Fails if the path does not exist, or no Docker Engine runs on this host.
StatusOr<std::string> InspectDirectory(const std::string& path);

}  // namespace drover::agent

#endif  // DROVER_AGENT_LOCAL_INSPECT_H_
