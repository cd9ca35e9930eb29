// The Compose project as it was at a volume backup, saved in that backup as project.json. An
// upgrade edits the files afterwards. They may hold secrets, so only the agent can read it.
#ifndef DROVER_AGENT_COMPOSE_OPERATIONS_SAVED_PROJECT_H_
#define DROVER_AGENT_COMPOSE_OPERATIONS_SAVED_PROJECT_H_

#include <map>
#include <string>
#include <vector>

#include "agent/compose/project/compose_config.h"
#include "agent/compose/project/project_files.h"

namespace drover::agent {

struct SavedProject {
  ProjectPlace place;
  bool has_default_name = true;              // it was started without -p
  std::map<std::string, std::string> texts;  // of its Compose and env files, by path
  std::map<std::string, std::vector<ContainerMount>> mounts;  // by service
};

// Including the configs and secrets that are files of the host.
std::vector<ContainerMount> AllMounts(const ResolvedService& service);

// Keeps one that was saved in `backup_directory` before.
Status SaveProject(const ProjectPlace& place, const ProjectFiles& files,
                   const ResolvedConfig& config, const std::string& backup_directory);
StatusOr<SavedProject> LoadSavedProject(const std::string& backup_directory);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_OPERATIONS_SAVED_PROJECT_H_
