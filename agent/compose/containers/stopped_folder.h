// Finds the host directory behind a path in a container.
#ifndef DROVER_AGENT_COMPOSE_CONTAINERS_STOPPED_FOLDER_H_
#define DROVER_AGENT_COMPOSE_CONTAINERS_STOPPED_FOLDER_H_

#include <string>

#include "agent/compose/containers/mount_identity.h"
#include "agent/compose/project/project_catalog.h"
#include "agent/volumes/kept_volumes.h"

namespace drover::agent {

// The host directory that is, or will be, mounted for `mount`.
StatusOr<std::string> FolderOfMount(Engine* engine, const ContainerDetail& container,
                                    const ContainerMount& mount);

// StoppedFolders::StoppedFolder for a container in any state.
StatusOr<std::string> FolderAt(Engine* engine, const ContainerDetail& container,
                               const std::string& path, bool to_change);

// For a service without a container: only a name, and the mounts that it would get.
ContainerDetail ConfiguredContainer(const std::string& service, const ResolvedService& config);

// Thread safe.
class StoppedFolders {
 public:
  struct Parts {
    Engine* engine = nullptr;
    ProjectCatalog* catalog = nullptr;
    const MountIdentity* mounts = nullptr;
  };

  explicit StoppedFolders(Parts parts) : parts_(parts) {}

  // The host directory, with symlinks resolved, of `path` in the service's container, which must be
  // stopped. With `to_change`, the mount must be writable. INVALID_PROJECT if only Docker can reach
  // the directory, or if the mount is a subpath of a volume. Without a container, it is what
  // Compose would mount.
  StatusOr<std::string> StoppedFolder(const std::string& project, const std::string& service,
                                      const std::string& path, bool to_change);
  // See LocateVolume. The container may be running.
  [[nodiscard]] std::string Locate(const VolumePlace& place, const std::string& recorded,
                                   const std::string& entry) const;
  // Whether StoppedFolder still gives `folder`, to change it.
  StillStopped StillStoppedAt(const std::string& folder, const VolumePlace& place,
                              const std::string& path);

 private:
  const Parts parts_;
};

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_CONTAINERS_STOPPED_FOLDER_H_
