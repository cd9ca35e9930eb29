// `drover-agent inspect`: what single-host mode and `drover host add` need to know beforehand.
#ifndef DROVER_AGENT_LOCAL_INSPECT_H_
#define DROVER_AGENT_LOCAL_INSPECT_H_

#include <map>
#include <string>

#include "common/base/status.h"

namespace drover::agent {

// Describes the projects that `path` means, as JSON. Changes nothing.
//   projects       their names and directories
//   project_roots, images, reach   what a host policy must allow for them
//   starting       containers of nodes that were just started and do not listen yet
//   problem        why OpenSearch runs in none of them; empty if it does
//   passwords      if wanted: OPENSEARCH_INITIAL_ADMIN_PASSWORD by "PROJECT/SERVICE"
// Fails if the path does not exist, or no Docker Engine runs on this host.
StatusOr<std::string> InspectDirectory(const std::string& path, bool with_passwords = false);

// Describes all projects with an OpenSearch node, as one line of JSON. Changes nothing.
//   projects, project_roots, images, reach   as above
//   policy   the policy's text; empty unless it is a regular file, and absent if there is none
//   denied   the entries that this policy lacks for the projects
//   agent    as given
StatusOr<std::string> InspectHost(const std::string& policy_path,
                                  const std::map<std::string, std::string>& agent);

}  // namespace drover::agent

#endif  // DROVER_AGENT_LOCAL_INSPECT_H_
