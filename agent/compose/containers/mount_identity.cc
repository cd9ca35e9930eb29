#include "agent/compose/containers/mount_identity.h"
#include <sys/stat.h>
#include <cstdlib>
#include <optional>
#include <sstream>
#include "agent/policy/policy.h"
#include "common/base/files.h"
#include "common/base/words.h"

namespace drover::agent {
namespace {

constexpr size_t kMaxStoppedContainers = 1000;

// A file system and a path inside it. It is the same in every mount namespace.
struct DiskLocation {
  std::string device = {}, path = {};
  bool operator==(const DiskLocation&) const = default;
};
using MountTable = std::map<std::string, DiskLocation>;  // by mount point

// The kernel writes a space as \040.
std::string UnescapeOctal(std::string text) {
  for (size_t at = text.find('\\'); at != std::string::npos; at = text.find('\\', at + 1)) {
    const auto code = std::strtol(text.substr(at + 1, 3).c_str(), nullptr, 8);
    text.replace(at, 4, 1, static_cast<char>(code));
  }
  return text;
}

// Unlike /proc/PID/root, mountinfo needs no permission to trace the process.
MountTable ReadMountTable(const std::string& process) {
  MountTable table;
  for (const std::string& line : SplitLines(ReadFile(process + "/mountinfo").value_or(""))) {
    std::string skipped, device, root, point, type, source;
    std::istringstream fields(line);
    fields >> skipped >> skipped >> device >> root >> point;
    while (fields && skipped != "-") fields >> skipped;
    fields >> type >> source;
    // NFS shows the mounted directory in the source, and "/" as the root.
    if (const size_t colon = source.find(":/");
        type.starts_with("nfs") && colon != std::string::npos) {
      device = source.substr(0, colon);
      root = CleanPath(source.substr(colon + 1) + root);
    }
    table[UnescapeOctal(point)] = {device, UnescapeOctal(root)};
  }
  return table;
}

DiskLocation Locate(const MountTable& table, const std::string& path) {
  DiskLocation found;
  for (const auto& [point, root] : table) {  // the deepest mount point comes last
    if (!LiesUnder(path, point)) continue;
    found = {root.device, CleanPath(root.path + "/./" + path.substr(point.size()))};
  }
  return found;
}

// Empty if no path leads there.
std::string PathTo(const MountTable& table, const DiskLocation& location) {
  for (const auto& [point, root] : table) {
    if (root.device != location.device || !LiesUnder(location.path, root.path)) continue;
    std::string path = CleanPath(point + "/./" + location.path.substr(root.path.size()));
    if (Locate(table, path) == location) return path;
  }
  return "";
}

std::optional<std::pair<dev_t, ino_t>> InodeAt(const std::string& path) {
  struct stat about {};
  if (::stat(path.c_str(), &about) != 0) return std::nullopt;
  return std::pair(about.st_dev, about.st_ino);
}

// The Engine owns a plain volume's directory, so it is doubted only on evidence, such as a disk
// mounted over it.
bool IsReplacedVolume(Engine* engine, const ContainerMount& mount, const std::string& process) {
  if (mount.type != "volume" || !mount.subpath.empty() || !mount.source.ends_with("/_data"))
    return false;
  const auto named = InodeAt(mount.source),
             mounted = InodeAt(process + "/root" + mount.destination);
  return named && mounted && named != mounted &&
         engine->InspectVolume(mount.name).value_or(VolumeDetail()).options.empty();
}

void Relocate(const std::string& given, const std::string& actual, ContainerMount* mount) {
  mount->type = "bind";
  mount->source = actual.empty() ? "what was at " + given + " before it was replaced" : actual;
}

}  // namespace

std::string MountIdentity::HostPath(const ContainerMount& mount) const {
  if (mount.type == "bind") return mount.source;
  if (mount.type != "volume") return "";
  VolumeDetail volume = engine_->InspectVolume(mount.name).value_or(VolumeDetail());
  if (volume.options["o"].find("bind") == std::string::npos) return "";
  return CleanPath(volume.options["device"] + "/" + mount.subpath);
}

MountsInUse MountIdentity::Of(const ContainerDetail& container) const {
  if (container.pid == 0) return {OfStopped(container)};
  const std::string process = proc_ + "/" + std::to_string(container.pid);
  const MountTable inside = ReadMountTable(process);
  const MountTable own = ReadMountTable(proc_ + "/self"), host = ReadMountTable(proc_ + "/1");
  const bool in_container = Locate(own, "/") != Locate(host, "/");
  MountsInUse result{container.mounts};
  for (ContainerMount& mount : result.mounts) {
    std::string given = HostPath(mount);
    if (given.empty() && IsReplacedVolume(engine_, mount, process)) given = mount.source;
    if (given.empty()) continue;
    const auto inode = InodeAt(given);
    if (inode && inode == InodeAt(process + "/root" + mount.destination)) continue;
    const std::string path = ResolvePath(given).value_or(given);
    const bool visible = !in_container || Locate(own, path).device != Locate(own, "/").device;
    const auto mounted = inside.find(CleanPath(mount.destination));
    if (mounted != inside.end() && mounted->second == Locate(visible ? own : host, path)) continue;
    if (mounted == inside.end() || !visible) {
      result.unverified.push_back(mount.destination);
    } else {
      Relocate(given, PathTo(own, mounted->second), &mount);
    }
  }
  return result;
}

void MountIdentity::Remember(const ContainerDetail& container) {
  std::map<std::string, Directory> directories;
  for (const ContainerMount& mount : Of(container).mounts) {
    const std::string path = HostPath(mount);
    if (const auto inode = InodeAt(path)) {
      directories[mount.destination] = {ResolvePath(path).value_or(path), *inode};
    }
  }
  const std::lock_guard<std::mutex> lock(mutex_);
  if (stopped_.size() >= kMaxStoppedContainers) stopped_.clear();
  stopped_[{container.id, container.started_at}] = std::move(directories);
}

void MountIdentity::RememberPaths(ContainerDetail container) {
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    stopped_.erase({container.id, container.started_at});
  }
  container.pid = 0;
  Remember(container);
}

std::vector<ContainerMount> MountIdentity::OfStopped(const ContainerDetail& container) const {
  std::vector<ContainerMount> mounts = container.mounts;
  const std::lock_guard<std::mutex> lock(mutex_);
  const auto known = stopped_.find({container.id, container.started_at});
  if (known == stopped_.end()) return mounts;
  for (ContainerMount& mount : mounts) {
    const auto before = known->second.find(mount.destination);
    if (before == known->second.end()) continue;
    const auto& [path, inode] = before->second;
    const std::string given = HostPath(mount);
    if (InodeAt(given) != inode) Relocate(given, InodeAt(path) == inode ? path : "", &mount);
  }
  return mounts;
}

}  // namespace drover::agent
