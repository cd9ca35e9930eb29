// Works out the edit that mounts a volume in a service. Writes nothing.
#ifndef DROVER_AGENT_COMPOSE_EDITING_MOUNT_EDITOR_H_
#define DROVER_AGENT_COMPOSE_EDITING_MOUNT_EDITOR_H_

#include <string>
#include <vector>

#include "agent/compose/project/project_files.h"

namespace drover::agent {

struct WantedMount {
  std::string service, target;
  std::string key;            // of the new entry under the top-level `volumes`
  std::string external = {};  // the name of an existing volume, which Compose does not manage
};

// The file that mounts something at `target`, or else the first one that defines the service.
StatusOr<ProjectFile> FileForMount(const ProjectFiles& files, const std::string& service,
                                   const std::string& target);

// Whether any file has that entry under the top-level `volumes`.
bool DeclaresVolume(const ProjectFiles& files, const std::string& key);

// The services that would get the new mount through `extends`.
std::vector<std::string> HeirsOfMount(const ProjectFiles& files, const WantedMount& mount);

// `text` with the mounts, in place of any at their targets. Services that share a YAML anchor with
// an edited one keep their mounts. FAILED_PRECONDITION unless the result differs in nothing else.
StatusOr<std::string> WithMounts(const std::string& text, const std::vector<WantedMount>& mounts);

// Each group of changed lines, after a line "PATH:LINE". No unchanged line is shown.
std::vector<std::string> DiffLines(const std::string& path, const std::string& before,
                                   const std::string& after);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_EDITING_MOUNT_EDITOR_H_
