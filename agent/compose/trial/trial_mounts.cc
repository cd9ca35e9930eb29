#include "agent/compose/trial/trial_mounts.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <utility>

#include "agent/compose/containers/stopped_folder.h"
#include "agent/policy/policy.h"
#include "agent/volumes/tree.h"

namespace drover::agent {
namespace {

namespace fs = std::filesystem;

constexpr int64_t kSmallMountBytes = int64_t{32} << 20;
constexpr int64_t kEntryBytes = 4096;
constexpr int kCopyAttempts = 25;
// How much deeper than the metadata the directory of a shard is.
constexpr int kShardDepth = 2;

// Selects the part of a large mount that is copied. Each depth has its own limits, so that one
// large subdirectory does not displace its siblings.
class PartialCopy {
 public:
  bool Takes(const std::string& relative, const struct stat& info) {
    Level& level = levels_.at(
        std::min(static_cast<size_t>(std::ranges::count(relative, '/')), levels_.size() - 1));
    if (S_ISDIR(info.st_mode)) return --level.directories >= 0;
    const int64_t bytes = std::max<int64_t>(info.st_size, kEntryBytes);
    // Larger files leave room for smaller ones.
    if (bytes > level.bytes / 4) return false;
    level.bytes -= bytes;
    return true;
  }

 private:
  struct Level {
    int directories = 256;
    int64_t bytes = kSmallMountBytes / 4;
  };
  std::array<Level, 4> levels_;
};

// Paths are those in the container.
class MountFilter {
 public:
  MountFilter(std::string destination, const TrialData& data, bool in_part)
      : destination_(std::move(destination)), data_(data), in_part_(in_part) {}

  // True if the entry is left out.
  StatusOr<bool> operator()(const Entry& /*entry*/, const std::string& relative,
                            struct stat* info) {
    if (!S_ISREG(info->st_mode) && !S_ISDIR(info->st_mode) && !S_ISLNK(info->st_mode)) return true;
    const std::string path = CleanPath(destination_ + "/" + relative);
    for (const std::string& top : data_.paths) {
      if (path == top && data_.owner) {
        info->st_uid = data_.owner->uid;
        info->st_gid = data_.owner->gid;
        info->st_mode = data_.owner->mode;
      }
      if (!LiesUnder(path, top)) continue;
      if (data_.metadata.empty()) return path != top;
      const std::string metadata = top + "/" + data_.metadata;
      // A node compares its roles with the directories of its shards.
      const bool is_empty_copy =
          S_ISDIR(info->st_mode) && LiesUnder(path, fs::path(metadata).parent_path()) &&
          std::ranges::count(path, '/') <= std::ranges::count(metadata, '/') + kShardDepth;
      return !is_empty_copy && !LiesUnder(path, metadata) && !LiesUnder(metadata, path);
    }
    if (in_part_) return !part_.Takes(relative, *info);
    budget_ -= std::max<int64_t>(info->st_size, kEntryBytes);
    if (budget_ >= 0) return false;
    return MakeStatus(StatusCode::kOutOfRange, destination_ + " is too large to copy");
  }

 private:
  std::string destination_;
  const TrialData& data_;
  bool in_part_;
  PartialCopy part_;
  int64_t budget_ = kSmallMountBytes;
};

Status CopyFiltered(const std::string& source, const std::string& target, EntryHandler handler) {
  std::error_code error;
  fs::remove_all(target, error);
  if (!error) fs::create_directories(target, error);
  if (error) return Internal(target + " cannot be created: " + error.message());
  return CopyTree(source, target, {.handler = std::move(handler), .may_change = true}).status();
}

// Differs once the metadata in that mount has changed.
std::string MetadataState(const std::string& source, const ContainerMount& mount,
                          const TrialData& data) {
  std::string state;
  for (const std::string& path : data.paths) {
    if (data.metadata.empty() || !LiesUnder(path, mount.destination)) continue;
    const fs::path metadata =
        fs::path(source + path.substr(mount.destination.size())) / data.metadata;
    state += LookAtTree(metadata).value_or(TreeLook()).state;
  }
  return state;
}

bool HoldsData(const ContainerMount& mount, const TrialData& data) {
  return std::ranges::any_of(
      data.paths, [&mount](const std::string& path) { return LiesUnder(path, mount.destination); });
}

// Unlike logs and snapshots, these are needed as a whole.
bool IsReadAtStart(const ContainerMount& mount) {
  return std::ranges::any_of(fs::path(mount.destination), [](const fs::path& part) {
    return part == "config" || part == "modules" || part == "plugins";
  });
}

// The node runs, and writes meanwhile.
Status CopyDirectory(const std::string& source, const std::string& target,
                     const ContainerMount& mount, const TrialData& data, bool in_part) {
  Status copied;
  for (int attempt = 0; attempt < kCopyAttempts; ++attempt) {
    const std::string before = MetadataState(source, mount, data);
    copied = CopyFiltered(source, target, MountFilter(mount.destination, data, in_part));
    if (copied.ok() && before != MetadataState(source, mount, data)) {
      copied = DataLoss("the metadata in " + source + " keeps changing");
    }
    if (copied.code() != StatusCode::kDataLoss) break;
  }
  return copied;
}

// Returns the path of the copy.
StatusOr<std::string> CopySingleFile(const std::string& source, const std::string& target) {
  std::error_code error;
  const fs::path file = fs::canonical(source, error);
  const std::string name = file.filename();
  DROVER_RETURN_IF_ERROR(CopyFiltered(
      file.parent_path(), target,
      [&name](const Entry&, const std::string& path, struct stat*) { return path != name; }));
  return target + "/" + name;
}

// On the host; empty if the agent cannot reach it.
std::string MountedPath(Engine* engine, ContainerMount mount) {
  const std::string subpath = std::exchange(mount.subpath, "");
  std::string top = FolderOfMount(engine, {}, mount).value_or("");
  if (top.empty() || subpath.empty()) return top;
  const std::string path = ResolvePath(top + "/" + subpath).value_or("");
  return LiesUnder(path, ResolvePath(top).value_or(top)) ? path : "";
}

// No value: it is left out.
StatusOr<std::optional<ContainerMount>> TrialMountFor(Engine* engine, ContainerMount mount,
                                                      const TrialData& data,
                                                      const std::string& target,
                                                      std::vector<std::string>* omitted) {
  ContainerMount new_volume{"volume", "", "", mount.destination};
  const bool is_volume = mount.type == "volume";
  if (is_volume) {
    const StatusOr<VolumeDetail> volume = engine->InspectVolume(mount.name);
    if (mount.name.empty() || volume.status().code() == StatusCode::kNotFound) return new_volume;
    DROVER_RETURN_IF_ERROR(volume.status());
    mount.source = volume->mountpoint;
  }
  const std::string source = MountedPath(engine, mount);
  std::error_code error;
  const fs::file_status status = fs::status(source, error);
  if (fs::is_other(status)) {
    omitted->push_back(mount.destination);
    return std::nullopt;
  }
  if (!mount.writable) return mount;
  if (fs::is_regular_file(status)) {
    DROVER_ASSIGN_OR_RETURN(const std::string copy, CopySingleFile(source, target));
    return ContainerMount{"bind", "", copy, mount.destination};
  }
  if (!fs::is_directory(status) && HoldsData(mount, data)) {
    return FailedPrecondition("the agent cannot read the data directory at " + mount.destination);
  }
  if (source.empty() || !fs::status_known(status))
    omitted->push_back("the contents of " + mount.destination);
  // The Engine fills an empty volume from the image.
  if (!fs::is_directory(status) || (is_volume && fs::is_empty(source, error))) return new_volume;
  Status copied = CopyDirectory(source, target, mount, data, /*in_part=*/false);
  if (copied.code() == StatusCode::kOutOfRange && !HoldsData(mount, data)) {
    mount.writable = !IsReadAtStart(mount);
    omitted->push_back((mount.writable ? "some files of" : "write access to") +
                       (" the large mount " + mount.destination));
    if (!mount.writable) return mount;
    copied = CopyDirectory(source, target, mount, data, /*in_part=*/true);
  }
  DROVER_RETURN_IF_ERROR(copied);
  return ContainerMount{"bind", "", target, mount.destination};
}

}  // namespace

StatusOr<std::vector<ContainerMount>> MakeTrialMounts(Engine* engine,
                                                      const std::vector<ContainerMount>& mounts,
                                                      const TrialData& data,
                                                      const std::string& scratch,
                                                      std::vector<std::string>* omitted) {
  std::vector<ContainerMount> result;
  for (const ContainerMount& mount : mounts) {
    if (mount.type != "bind" && mount.type != "volume") continue;
    const std::string target = scratch + "/" + std::to_string(result.size());
    DROVER_ASSIGN_OR_RETURN(const auto replaced,
                            TrialMountFor(engine, mount, data, target, omitted));
    if (replaced) result.push_back(*replaced);
  }
  return result;
}

}  // namespace drover::agent
