// Finds the Compose projects of this host: folders under the policy's roots, and containers'
// labels.
#ifndef DROVER_AGENT_COMPOSE_PROJECT_DISCOVERY_H_
#define DROVER_AGENT_COMPOSE_PROJECT_DISCOVERY_H_

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "agent/compose/project/project_files.h"
#include "agent/compose/project/variables.h"
#include "agent/docker/engine.h"
#include "agent/policy/policy.h"

namespace drover::agent {

inline constexpr char kProjectLabel[] = "com.docker.compose.project";
inline constexpr char kServiceLabel[] = "com.docker.compose.service";
inline constexpr char kWorkingDirLabel[] = "com.docker.compose.project.working_dir";
inline constexpr char kConfigFilesLabel[] = "com.docker.compose.project.config_files";
inline constexpr char kEnvironmentFileLabel[] = "com.docker.compose.project.environment_file";
inline constexpr char kVersionLabel[] = "com.docker.compose.version";
inline constexpr char kNumberLabel[] = "com.docker.compose.container-number";
inline constexpr char kOneOffLabel[] = "com.docker.compose.oneoff";
inline constexpr char kStackLabel[] = "com.docker.stack.namespace";

struct Discovered {
  // Sorted by name; those that run in a folder that is not Drover's, and Swarm stacks, come last,
  // with `error` set. A project is run as its newest container was made that can still be run so.
  std::vector<ProjectPlace> projects;
  // By project and name: the services that have a container, each run as that was made.
  std::map<std::pair<std::string, std::string>, ProjectPlace> services;
};

// `containers`, the newest first, may be of Swarm stacks. A folder counts where no container has
// its project's name; where two folders would have one name, the later has `error` set. Reads
// folders at most three levels below a root; a folder it may not read is passed over.
Discovered DiscoverProjects(const Policy& policy, const std::vector<ContainerSummary>& containers,
                            const Variables::Environment& environment);

// The project as Compose would run it in `folder`, without options.
ProjectPlace DefaultPlace(const std::string& folder, const Variables::Environment& environment);

// What Compose reads in `folder` without -f: the main file, and the override file if there is one.
std::vector<std::string> DefaultFiles(const std::string& folder);

// The value of a label; empty where it is not there.
std::string Label(const std::map<std::string, std::string>& labels, const std::string& name);

// False for the containers of `compose run` and of hooks such as pre_start.
inline bool IsServiceContainer(const std::map<std::string, std::string>& labels) {
  return labels.contains(kNumberLabel) && Label(labels, kOneOffLabel) != "True";
}

// As Compose makes a project's name of a folder's or a given one: lower case, letters, digits, `_`
// and `-`.
std::string NormalizeProjectName(const std::string& text);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_PROJECT_DISCOVERY_H_
