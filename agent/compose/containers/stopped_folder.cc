// Where on the host a stopped container has a folder.
#include <algorithm>
#include <filesystem>

#include "agent/compose/containers/next_container.h"
#include "agent/compose/containers/stopped_folder.h"
#include "agent/compose/project/outcome.h"
#include "common/base/words.h"

namespace drover::agent {
namespace {

Status InvalidVolume(const std::string& sentence) {
  return VerbError(v1::OPERATION_ERROR_CODE_INVALID_PROJECT, sentence);
}

std::string Option(const VolumeDetail& volume, const std::string& name) {
  const auto it = volume.options.find(name);
  return it == volume.options.end() ? "" : it->second;
}

bool HasBind(const std::string& mount_options) {
  const std::vector<std::string> words = Split(mount_options, ',');
  return std::ranges::contains(words, "bind") || std::ranges::contains(words, "rbind");
}

// The folder that is mounted at the volume's own while a container uses it. A volume with a size
// alone is its own folder, as one without options.
StatusOr<std::string> FolderOf(const VolumeDetail& volume, const std::string& mountpoint) {
  const std::string type = Option(volume, "type"), device = Option(volume, "device");
  const bool local = volume.driver == "local";
  if (local && type.empty() && device.empty() && Option(volume, "o").empty()) return mountpoint;
  // The kernel does not look at the type of a bind.
  const bool bind = (type == "none" || type == "bind") && HasBind(Option(volume, "o"));
  if (local && bind && device.starts_with('/')) {
    return std::filesystem::path(device).lexically_normal().string();
  }
  return InvalidVolume(
      "The volume " + volume.name + " is " +
      (local ? "mounted from " + (device.empty() ? "elsewhere" : device) +
                   (type.empty() ? "" : " (type " + type + ")")
             : "managed by the volume driver " + volume.driver) +
      ", and Docker mounts it only while a container uses it, so Drover cannot back up or replace "
      "its data. Use a local volume, a bind mount or a volume with type: none and o: bind");
}

StatusOr<ContainerDetail> ReadConfiguredContainer(ProjectCatalog* catalog,
                                                  const std::string& project,
                                                  const std::string& service) {
  const HostScan scan = catalog->Scan();
  DROVER_ASSIGN_OR_RETURN(ProjectPlace place, ProjectCatalog::Find(scan, project, service));
  DROVER_ASSIGN_OR_RETURN(ProjectFiles files, catalog->Open(place));
  catalog->AddShell(scan, {service}, &files, &place);
  RunOptions options;
  options.deadline = std::chrono::steady_clock::now() + std::chrono::seconds(30);
  DROVER_ASSIGN_OR_RETURN(const auto config, catalog->Resolve(place, files, options));
  if (!config->services.contains(service))
    return InvalidVolume("The files have no service " + service);
  return ConfiguredContainer(service, config->services.at(service));
}

}  // namespace

// What a volume's mount says about its place holds only while a container runs on it, so that the
// Engine is asked about the volume itself.
StatusOr<std::string> FolderOfMount(Engine* engine, const ContainerDetail& container,
                                    const ContainerMount& mount) {
  if (!mount.subpath.empty()) {
    return InvalidVolume(container.name + " mounts at " + mount.destination +
                         " only the subdirectory " + mount.subpath + " of the volume " +
                         mount.name +
                         " (volume: subpath). Other services may use that volume, so Drover cannot "
                         "back up or replace its data. Give the service a volume of its own");
  }
  if (mount.type != "volume") return mount.source;
  DROVER_ASSIGN_OR_RETURN(const VolumeDetail volume, engine->InspectVolume(mount.name));
  return FolderOf(volume, mount.source.empty() ? volume.mountpoint : mount.source);
}

StatusOr<std::string> FolderAt(Engine* engine, const ContainerDetail& container,
                               const std::string& path, bool to_change) {
  const ContainerMount* mount = MountAt(container.mounts, path);
  const bool outlives = mount != nullptr && (mount->type == "volume" || !mount->source.empty());
  if (!outlives && container.id.empty()) return InvalidVolume("it names no volume for " + path);
  if (!outlives) {
    return InvalidVolume(container.name + " has no volume at " + path +
                         ": data there is lost with the container");
  }
  if (to_change && !mount->writable) {
    return InvalidVolume(container.name + " mounts " + mount->source + " read-only at " +
                         mount->destination +
                         ", so Drover does not change it. Remove :ro or read_only in the Compose "
                         "file, and recreate the container");
  }
  DROVER_ASSIGN_OR_RETURN(const std::string top, FolderOfMount(engine, container, *mount));
  const std::string named = top + path.substr(mount->destination.size());
  const StatusOr<std::string> root = ResolvePath(top);
  const StatusOr<std::string> folder = ResolvePath(named);
  if (!root.ok()) return InvalidVolume(Message(root.status()));
  if (!folder.ok()) return InvalidVolume(Message(folder.status()));
  if (!LiesUnder(*folder, *root)) {
    return InvalidVolume(named + " points outside the volume " + top + ", to " + *folder);
  }
  return *folder;
}

ContainerDetail ConfiguredContainer(const std::string& service, const ResolvedService& config) {
  ContainerDetail container;
  container.name = service;
  container.mounts = NextMounts(container, config);
  return container;
}

StatusOr<std::string> StoppedFolders::StoppedFolder(const std::string& project,
                                                    const std::string& service,
                                                    const std::string& path, bool to_change) {
  StatusOr<ContainerDetail> found = parts_.catalog->FindContainer(project, service);
  if (!found.ok() &&
      ToOperationError(found.status()).code() == v1::OPERATION_ERROR_CODE_UNKNOWN_SERVICE) {
    DROVER_ASSIGN_OR_RETURN(const ContainerDetail next,
                            ReadConfiguredContainer(parts_.catalog, project, service));
    StatusOr<std::string> folder = FolderAt(parts_.engine, next, path, to_change);
    if (folder.ok()) return folder;
    return InvalidVolume(service + " has no container, and its Compose file leads to no data: " +
                         Message(folder.status()));
  }
  DROVER_ASSIGN_OR_RETURN(ContainerDetail container, std::move(found));
  if (container.state != "exited" && container.state != "created" && container.state != "dead") {
    return VerbError(v1::OPERATION_ERROR_CODE_COMPOSE_FAILED,
                     "The container " + container.name + " is " + container.state +
                         ", but its volume " + (to_change ? "can be changed" : "can be backed up") +
                         " only while it is stopped. No further changes were made: stop the "
                         "container, then resume (restart: always starts it with the Engine)");
  }
  container.mounts = parts_.mounts->Of(container).mounts;
  return FolderAt(parts_.engine, container, path, to_change);
}

std::string StoppedFolders::Locate(const VolumePlace& place, const std::string& recorded,
                                   const std::string& entry) const {
  StatusOr<ContainerDetail> container = parts_.catalog->FindContainer(place.project, place.service);
  if (!container.ok()) return recorded;
  container->mounts = parts_.mounts->Of(*container).mounts;
  std::string found = recorded;
  for (const ContainerMount& mount : container->mounts) {
    const auto top = FolderAt(parts_.engine, *container, mount.destination, /*to_change=*/true);
    if (!top.ok()) continue;
    // If path.data is below the mount, the recorded path ends with that part.
    for (size_t at = 0; at <= recorded.size(); ++at) {
      if (at < recorded.size() && recorded[at] != '/') continue;
      const std::string directory = *top + recorded.substr(at);
      if (directory == recorded) return recorded;
      const std::string path = directory + "/" + kKeptFolder + "/" + entry;
      std::error_code error;
      if (std::filesystem::canonical(path, error) == path) found = directory;
    }
  }
  return found;
}

StillStopped StoppedFolders::StillStoppedAt(const std::string& folder, const VolumePlace& place,
                                            const std::string& path) {
  return [this, folder, place, path]() -> Status {
    DROVER_ASSIGN_OR_RETURN(const std::string now,
                            StoppedFolder(place.project, place.service, path, /*to_change=*/true));
    if (now == folder) return OkStatus();
    return InvalidVolume(
        "The container of " + place.service + " now mounts " + path + " from " + now +
        ", but used " + folder +
        " when the operation started; nothing more was moved. Find out who recreated it");
  };
}

}  // namespace drover::agent
