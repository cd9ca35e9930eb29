// Compose's resolved configuration as Drover needs it.
#ifndef DROVER_AGENT_COMPOSE_PROJECT_COMPOSE_CONFIG_H_
#define DROVER_AGENT_COMPOSE_PROJECT_COMPOSE_CONFIG_H_

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agent/docker/engine.h"
#include "common/base/status.h"
#include "common/base/time.h"

namespace drover::agent {

struct InlineSource {
  InlineFile file;
  std::string variable;  // has the content, if `file` does not
};

struct ResolvedService {
  std::string image;
  bool built =
      false;  // it has `build:`; without `image:`, `image` is the name that Compose gives it
  std::string hostname;
  std::string network_mode;  // "service:os1", "host", …; empty: the project's networks
  std::string platform;
  std::optional<Millis> stop_grace_period;
  std::map<std::string, std::string> environment;  // may hold secrets
  // As the Engine would list them; a volume without a name is an anonymous one.
  std::vector<ContainerMount> mounts;
  bool takes_volumes_from_others = false;  // volumes_from
  std::set<std::string> configs;           // where its configs and secrets are in the container
  // The attribute for which `up --no-deps` runs a program on the host; empty if there is none.
  std::string host_program;
  std::string user = {};
  std::vector<InlineSource> inline_files = {};
  std::map<std::string, std::string> config_files = {};  // those of `configs` → their host files
  std::map<std::string, std::string> depends_on = {};    // service → condition
  std::vector<ContainerPort> ports = {};                 // those with a single TCP port on the host
};

struct ResolvedConfig {
  std::map<std::string, ResolvedService> services;
  // Volumes that Compose makes where they are missing, by the names that the Engine has them under.
  std::map<std::string, VolumeDetail> volumes;
  std::set<std::string> external_volumes = {}, external_networks = {};
};

// Reads what `config` of the project `name` printed: JSON (v2) or YAML (v1). INTERNAL where it is
// neither.
StatusOr<ResolvedConfig> ParseComposeConfig(const std::string& text, const std::string& name);

// A duration as Compose prints it: "1m30s", "90s", "1.5s", "500ms". Nothing for other text.
std::optional<Millis> ParseComposeDuration(const std::string& text);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_PROJECT_COMPOSE_CONFIG_H_
