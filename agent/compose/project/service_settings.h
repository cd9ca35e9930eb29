// What a project's files set for a service, and where, without asking Compose.
#ifndef DROVER_AGENT_COMPOSE_PROJECT_SERVICE_SETTINGS_H_
#define DROVER_AGENT_COMPOSE_PROJECT_SERVICE_SETTINGS_H_

#include <map>
#include <string>

#include "agent/compose/project/project_files.h"

namespace drover::agent {

struct WrittenSetting {
  std::string value;     // as written, with its variables; may be a secret
  std::string location;  // "PATH:LINE"
};
using WrittenSettings = std::map<std::string, WrittenSetting>;

// The service's environment variables, and its attributes by names such as
// "deploy.resources.limits.memory".
WrittenSettings SettingsOfService(const ProjectFiles& files, const std::string& service);

inline constexpr char kInitialAdminPassword[] = "OPENSEARCH_INITIAL_ADMIN_PASSWORD";
// The variable from which the service takes that password; empty if it takes it from none.
std::string AdminPasswordVariable(const ProjectFiles& files, const std::string& service);

// The keys of a YAML file, joined with dots. Empty if it cannot be read.
WrittenSettings SettingsOfYamlFile(const std::string& path);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_PROJECT_SERVICE_SETTINGS_H_
