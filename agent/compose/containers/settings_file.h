// Puts the settings of a rehearsal into the configuration file of its container.
#ifndef DROVER_AGENT_COMPOSE_CONTAINERS_SETTINGS_FILE_H_
#define DROVER_AGENT_COMPOSE_CONTAINERS_SETTINGS_FILE_H_

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "agent/docker/engine.h"
#include "drover/agent/v1/rehearsal.pb.h"

namespace drover::agent {

// Whether the order's `inherited_environment` names this variable or setting.
bool IsInherited(const v1::StartRehearsal& order, const std::string& name);

// Those with a single value in the YAML `text`, by their dotted names. None if it is not valid.
std::map<std::string, std::string> ReadSettings(const std::string& text);
// The YAML `text` with the order's settings. No value if it is not a valid file of settings.
std::optional<std::string> WithSettings(const std::string& text, const v1::StartRehearsal& order);

// What takes the place of a container's own files.
struct ReplacedFiles {
  std::vector<ContainerMount> mounts;  // for those in a mount, which must stay as it is
  std::vector<InlineFile> files;

  // Writes `file` into `directory`, which is the agent's own, for a mount at `path`.
  Status AddMount(const InlineFile& file, const std::string& path, const std::string& directory);
  // Removes those of `others` that one of `mounts` replaces.
  void RemoveFrom(std::vector<ContainerMount>& others) const;
};

// Returns the ID of a container that has not started. `create` is called twice: the first container
// only shows which files the image and the mounts provide. A file that the entrypoint would
// generate is taken from `member`. `directory` is the agent's own.
StatusOr<std::string> CreateWithSettings(
    Engine* engine, const v1::StartRehearsal& order, const std::string& member,
    const std::string& directory,
    const std::function<StatusOr<std::string>(const ReplacedFiles&)>& create);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_CONTAINERS_SETTINGS_FILE_H_
