// The requests with which data gets onto a volume.
#ifndef DROVER_AGENT_DOCKER_VOLUMES_VOLUME_CALLS_H_
#define DROVER_AGENT_DOCKER_VOLUMES_VOLUME_CALLS_H_

#include <map>
#include <string>
#include <vector>

#include "agent/docker/engine_api.h"

namespace drover::agent {

// See Engine::ListUnusedVolumes.
StatusOr<std::vector<std::string>> ListDanglingVolumes(EngineApi* api);

struct ContainerPath {
  std::string container, path;
};

// Errors are those of Engine.
class VolumeCalls {
 public:
  explicit VolumeCalls(const std::string& socket) : socket_(socket), api_(socket) {}

  Status CreateVolume(const VolumeDetail& volume, const std::map<std::string, std::string>& labels);
  StatusOr<uint64_t> WritableLayerBytes(const std::string& container);
  // Copies the directory `from` into the directory `into`, with owners, modes and times. Neither
  // container has to run. Then reads the copy back: DATA_LOSS if it differs.
  Status CopyDirectory(const ContainerPath& from, const ContainerPath& into,
                       const CallLimits& limits);

 private:
  const std::string socket_;
  EngineApi api_;
};

}  // namespace drover::agent

#endif  // DROVER_AGENT_DOCKER_VOLUMES_VOLUME_CALLS_H_
