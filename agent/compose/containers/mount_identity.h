// Which directories a container really has mounted. The Engine reports only the paths it was given,
// and a path can lead elsewhere later: a symlink moves, a directory is renamed, a disk is mounted.
#ifndef DROVER_AGENT_COMPOSE_CONTAINERS_MOUNT_IDENTITY_H_
#define DROVER_AGENT_COMPOSE_CONTAINERS_MOUNT_IDENTITY_H_

#include <sys/types.h>
#include <map>
#include <mutex>
#include <string>
#include <utility>
#include <vector>
#include "agent/docker/engine.h"

namespace drover::agent {

struct MountsInUse {
  // The container's mounts. If a path no longer leads to what is mounted, the source is the present
  // path of the mounted directory, or a description if it has none.
  std::vector<ContainerMount> mounts = {};
  std::vector<std::string> unverified = {};  // destinations whose source the agent cannot see
};

// Thread safe.
class MountIdentity {
 public:
  // `engine` outlives this. `proc` is the mount point of procfs.
  MountIdentity(Engine* engine, std::string proc) : engine_(engine), proc_(std::move(proc)) {}

  // For a stopped container: the mounts at the last call of Remember, else the Engine's.
  MountsInUse Of(const ContainerDetail& container) const;
  // Call before stopping `container`: the kernel forgets its mounts when it exits.
  void Remember(const ContainerDetail& container);
  // The same, but takes the directories that its paths lead to now for the mounted ones.
  void RememberPaths(ContainerDetail container);
  // The path that Docker resolves at each start; empty if there is none.
  std::string HostPath(const ContainerMount& mount) const;

 private:
  struct Directory {
    std::string path = {};
    std::pair<dev_t, ino_t> inode = {};
  };

  std::vector<ContainerMount> OfStopped(const ContainerDetail& container) const;

  Engine* const engine_;
  const std::string proc_;
  mutable std::mutex mutex_;
  // By container ID and start time, then by destination.
  std::map<std::pair<std::string, Time>, std::map<std::string, Directory>> stopped_;
};

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_CONTAINERS_MOUNT_IDENTITY_H_
