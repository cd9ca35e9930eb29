#include "agent/volumes/cold_copy.h"

#include <sys/stat.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <nlohmann/json.hpp>

#include "agent/volumes/descriptor.h"
#include "common/base/files.h"
#include "common/base/return_backup.h"
#include "common/crypto/crypto.h"

namespace drover::agent {
namespace {

namespace fs = std::filesystem;
using nlohmann::json;

// Left free beside a copy.
constexpr uint64_t kSpare = 64 * 1024 * 1024;
// Before the name of a copy that is being removed; no copy's name begins with a dot.
constexpr char kRemoving[] = ".removing-";

std::vector<std::string> FoldersIn(const std::string& folder) {
  std::vector<std::string> names;
  std::error_code error;
  for (fs::directory_iterator it(folder, error), end; !error && it != end; it.increment(error)) {
    std::error_code gone;
    if (it->is_directory(gone) && !it->is_symlink(gone)) names.push_back(it->path().filename());
  }
  std::sort(names.begin(), names.end());
  return names;
}

Time ChangedAt(const std::string& path) {
  struct stat info {};
  if (::stat(path.c_str(), &info) != 0) return {};
  return FromUnixMillis(info.st_mtim.tv_sec * 1000 + info.st_mtim.tv_nsec / 1'000'000);
}

// The directory in kKeptFolder that holds the data of the copy at `path`.
std::string NameInSource(const std::string& path) {
  std::string name = fs::path(path).filename();
  if (name.starts_with(kRemoving)) name.erase(0, sizeof(kRemoving) - 1);
  return ".backup-" + name;
}

std::string LocationIn(const std::string& source, const std::string& path) {
  return source + "/" + kKeptFolder + "/" + NameInSource(path);
}

// With its data, wherever that is. The container's user can write to the source, so no symbolic
// link in it is followed.
void RemoveCopyAt(const std::string& path, std::error_code& error,
                  const std::string& present_source = "") {
  if (StatusOr<std::string> source = ReadFile(path + "/location"); source.ok()) {
    if (!present_source.empty()) source = present_source;
    StatusOr<Descriptor> kept = OpenFolder(*source);
    if (kept.ok()) kept = OpenFolderIn(*kept, kKeptFolder, *source);
    if (kept.ok()) fs::remove_all(kept->ProcPath() + "/" + NameInSource(path), error);
  }
  if (!error) fs::remove_all(path, error);
}

// Creates the empty directory for the data of `copy`.
StatusOr<Descriptor> MakeDataFolder(const ColdCopies::Copy& copy) {
  std::error_code error;
  RemoveCopyAt(copy.path, error);
  if (!error) fs::create_directories(copy.path, error);
  if (error) return Internal(copy.path + " cannot be created: " + error.message());
  if (copy.location.empty()) {
    DROVER_ASSIGN_OR_RETURN(const Descriptor folder, OpenFolder(copy.path));
    return MakeFolderIn(folder, "data", copy.data());
  }
  DROVER_RETURN_IF_ERROR(WriteFileAtomically(copy.path + "/location", copy.source, 0600));
  DROVER_ASSIGN_OR_RETURN(const Descriptor source, OpenFolder(copy.source));
  DROVER_ASSIGN_OR_RETURN(const Descriptor kept, MakeFolderIn(source, kKeptFolder, copy.data()));
  return MakeFolderIn(kept, NameInSource(copy.path), copy.data());
}

StatusOr<ColdCopies::Copy> FillByLinks(ColdCopies::Copy copy, const WriteOnceFiles& write_once,
                                       const CopyOptions& options) {
  DROVER_ASSIGN_OR_RETURN(const Descriptor folder, MakeDataFolder(copy));
  DROVER_RETURN_IF_ERROR(CheckRoom(copy.data(), 0, "The volume backup of " + copy.source));
  // A manifest and a sum need files that no longer change.
  const std::string source = copy.live ? copy.data() + "/" + kKeptFolder : copy.source;
  if (copy.live) {
    DROVER_RETURN_IF_ERROR(MakeFolderIn(folder, kKeptFolder, source).status());
    DROVER_RETURN_IF_ERROR(
        LinkLiveData(copy.source, source, write_once, /*links=*/true, options).status());
  }
  DROVER_ASSIGN_OR_RETURN(const LinkedTree tree,
                          LinkTree(source, copy.data(), write_once, options));
  if (copy.live) fs::remove_all(folder.ProcPath() + "/" + kKeptFolder);
  DROVER_RETURN_IF_ERROR(SyncDisk(folder, copy.data()));
  const std::string manifest = FormatManifest(tree.manifest);
  DROVER_RETURN_IF_ERROR(WriteFileAtomically(copy.path + "/manifest", manifest, 0600));
  copy.sum = tree.sum;
  copy.manifest_sha256 = crypto::Sha256Hex(manifest);
  copy.checksum_marker = write_once.checksum_marker;
  copy.shared_bytes = tree.shared_bytes;
  return copy;
}

StatusOr<ColdCopies::Copy> FillCopy(ColdCopies::Copy copy, const BackupCost& cost,
                                    const WriteOnceFiles& write_once, const CopyOptions& options) {
  const std::string& source = copy.source;
  // A node's data is never without a file: this is a mount point without its mount.
  if (cost.total_bytes == 0) {
    return FailedPrecondition(source +
                              " is empty and was not backed up: an OpenSearch data directory is "
                              "never empty, so check that its disk is mounted");
  }
  if (copy.temporary && cost.copied_bytes > kMostCopiedForReturn) {
    return FailedPrecondition(source +
                              " was not backed up: " + std::to_string(cost.copied_bytes >> 20) +
                              " MiB of it cannot be linked, and a copy would keep the node down");
  }
  if (copy.live && (!cost.links || write_once.patterns.empty()))
    return FailedPrecondition("the files in " + source + " cannot be linked");
  if (copy.limit)
    DROVER_RETURN_IF_ERROR(CheckWatermark(cost.directory, *copy.limit, cost.copied_bytes, "low"));
  if (cost.links && !write_once.patterns.empty()) {
    ColdCopies::Copy wanted = copy;
    if (cost.directory == source) wanted.location = LocationIn(source, copy.path);
    StatusOr<ColdCopies::Copy> linked = FillByLinks(wanted, write_once, options);
    const bool copy_may_work =
        !wanted.location.empty() || linked.status().code() == StatusCode::kUnimplemented;
    if (linked.ok() || !copy_may_work || copy.temporary || copy.live || !options.go_on().ok())
      return linked;
  }
  DROVER_ASSIGN_OR_RETURN(const Descriptor folder, MakeDataFolder(copy));
  DROVER_RETURN_IF_ERROR(CheckRoom(copy.path, cost.total_bytes, "The volume backup of " + source));
  options.total(cost.total_bytes);
  DROVER_ASSIGN_OR_RETURN(copy.sum, CopyTree(source, copy.data(), options));
  DROVER_RETURN_IF_ERROR(SyncDisk(folder, copy.path));
  return copy;
}

}  // namespace

bool IsVolumeName(const std::string& name) {
  const auto good = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '.' || c == '-';
  };
  return !name.empty() && name.size() <= 100 && name[0] != '.' && name[0] != '-' &&
         std::all_of(name.begin(), name.end(), good);
}

Status CheckRoom(const std::string& folder, uint64_t bytes, const std::string& what) {
  struct statvfs space {};
  if (::statvfs(folder.c_str(), &space) != 0) return FileFailure(folder, "inspected");
  const uint64_t free = uint64_t{space.f_bavail} * space.f_frsize;
  const uint64_t needed = bytes + kSpare;
  if (free >= needed) return OkStatus();
  return MakeStatus(StatusCode::kResourceExhausted,
                    what + " needs " + std::to_string(needed >> 20) + " MiB and " + folder +
                        " has " + std::to_string(free >> 20) + " MiB free; free disk space there");
}

// The margin is what a merge can write between two checks.
Status CheckWatermark(const std::string& folder, const DiskLimit& limit, uint64_t added,
                      const std::string& name) {
  constexpr double kMiB = 1 << 20;
  struct statvfs disk {};
  if (::statvfs(folder.c_str(), &disk) != 0) return FileFailure(folder, "inspected");
  const auto total = static_cast<double>(disk.f_blocks * disk.f_frsize);
  const auto free = static_cast<double>(disk.f_bavail * disk.f_frsize);
  const double needed = std::max(total * (100 - limit.max_used_percent) / 100,
                                 static_cast<double>(limit.min_free_bytes)) +
                        std::min(total / 50, 1024 * kMiB) + static_cast<double>(added);
  if (free >= needed) return OkStatus();
  return MakeStatus(StatusCode::kResourceExhausted,
                    "the disk of " + folder + " has " +
                        std::to_string(static_cast<int64_t>(free / kMiB)) +
                        " MiB free, and the copy must leave the live node " +
                        std::to_string(static_cast<int64_t>(needed / kMiB)) +
                        " MiB, clear of its " + name + " disk watermark; free disk space there");
}

std::string ColdCopies::PathOf(const VolumePlace& place) const {
  return folder_ + "/" + place.project + "/" + place.service + "/" + place.name;
}

StatusOr<ColdCopies::Copy> ColdCopies::Read(const VolumePlace& place) const {
  const std::string path = PathOf(place);
  const StatusOr<std::string> text = ReadFile(path + "/copy.json");
  if (text.status().code() == StatusCode::kNotFound) {
    return NotFound("There is no complete volume backup " + path);
  }
  // Whether it is whole is not known: what passes must not look like a copy that is none.
  if (!text.ok()) {
    return Internal("Cannot check whether the volume backup " + path +
                    " exists: " + Message(text.status()) + "; fix that, then try again");
  }
  try {
    const json about = json::parse(*text);
    Copy copy{about.at("source"), path, {about.at("bytes"), about.at("files"), about.at("sha256")}};
    copy.temporary = about.value("temporary", false);
    copy.live = about.value("live", false);
    if (about.contains("limit")) copy.limit = {about.at("limit").at(0), about.at("limit").at(1)};
    if (!about.contains("manifest_sha256")) return copy;
    if (about.at("in_source")) {
      if (locate_) copy.source = locate_(place, copy.source, NameInSource(path));
      copy.location = LocationIn(copy.source, path);
    }
    copy.manifest_sha256 = about.at("manifest_sha256");
    const std::vector<unsigned char> marker = about.at("checksum_marker");
    copy.checksum_marker.assign(marker.begin(), marker.end());
    copy.shared_bytes = about.at("shared_bytes");
    return copy;
  } catch (const json::exception&) {
    return DataLoss(path + "/copy.json is damaged; inspect the backup and move it elsewhere");
  }
}

StatusOr<ColdCopies::Copy> ColdCopies::Find(const VolumePlace& place) const { return Read(place); }

StatusOr<ColdCopies::Copy> ColdCopies::FindOrClear(const VolumePlace& place) const {
  const std::string path = PathOf(place);
  StatusOr<Copy> copy = Read(place);
  if (copy.status().code() != StatusCode::kNotFound) return copy;
  std::error_code error;
  RemoveCopyAt(path, error);
  if (error)
    return Internal(path + " is an incomplete backup and cannot be removed: " + error.message());
  return copy;
}

StatusOr<ColdCopies::Copy> ColdCopies::Make(const VolumePlace& place, const std::string& source,
                                            const CopyOptions& options,
                                            const WriteOnceFiles& write_once) {
  StatusOr<Copy> copy = FindOrClear(place);
  if (copy.ok() && (copy->temporary || copy->live))
    return FailedPrecondition(copy->path + " is a temporary backup; use another name");
  if (copy.status().code() != StatusCode::kNotFound) return copy;
  return Create({source, PathOf(place), {}}, options, write_once);
}

StatusOr<ColdCopies::Copy> ColdCopies::MakeTemporary(const VolumePlace& place,
                                                     const std::string& source,
                                                     const CopyOptions& options,
                                                     const WriteOnceFiles& write_once) {
  StatusOr<Copy> copy = FindOrClear(place);
  if (copy.status().code() != StatusCode::kNotFound) return copy;
  for (const std::string& name : FoldersIn(PathOf({place.project, place.service, ""}))) {
    // One that stays is listed, and is no reason to do without the new one.
    const VolumePlace other{place.project, place.service, name};
    if (IsVolumeName(name) && !Read(other).value_or(Copy()).live) Release(other).IgnoreError();
  }
  return Create({.source = source, .path = PathOf(place), .sum = {}, .temporary = true}, options,
                write_once);
}

StatusOr<ColdCopies::Copy> ColdCopies::MakeLive(const VolumePlace& place, const std::string& source,
                                                CopyOptions options,
                                                const WriteOnceFiles& write_once,
                                                const std::optional<DiskLimit>& limit) {
  StatusOr<Copy> copy = FindOrClear(place);
  if (copy.status().code() != StatusCode::kNotFound) return copy;
  DROVER_ASSIGN_OR_RETURN(const std::vector<std::string> others, NamesBesideNodes(source));
  options.omitted.append_range(others);
  return Create({.source = source, .path = PathOf(place), .sum = {}, .live = true, .limit = limit},
                options, write_once);
}

std::string ColdCopies::TemporaryName(const std::string& project,
                                      const std::string& service) const {
  std::string last;
  for (const std::string& name : FoldersIn(PathOf({project, service, ""}))) {
    if (IsVolumeName(name) && Read({project, service, name}).value_or(Copy()).temporary)
      last = std::max(last, name);
  }
  return last;
}

Status ColdCopies::Release(const VolumePlace& place) {
  if (const StatusOr<Copy> copy = Read(place); copy.ok() && !copy->temporary && !copy->live) {
    return FailedPrecondition(copy->path +
                              " is not a temporary backup, and was kept; see drover leftovers");
  }
  const Status removed = Remove(place);
  return removed.code() == StatusCode::kNotFound ? OkStatus() : removed;
}

StatusOr<BackupCost> ColdCopies::Measure(const std::string& source,
                                         const WriteOnceFiles& write_once,
                                         const std::vector<std::string>& omitted) const {
  std::error_code error;
  fs::create_directories(folder_, error);
  if (error) return Internal(folder_ + " cannot be created: " + error.message());
  return MeasureBackup(source, folder_, write_once, omitted);
}

StatusOr<ColdCopies::Copy> ColdCopies::Create(const Copy& wanted, const CopyOptions& options,
                                              const WriteOnceFiles& write_once) const {
  const std::string &path = wanted.path, &source = wanted.source;
  std::error_code error;
  fs::create_directories(path, error);
  if (error) return Internal(path + " cannot be created: " + error.message());
  fs::permissions(folder_, fs::perms::owner_all, error);
  const auto fill = [&]() -> StatusOr<Copy> {
    if (wanted.temporary && source.empty()) return wanted;
    DROVER_ASSIGN_OR_RETURN(const BackupCost cost, Measure(source, write_once, options.omitted));
    return FillCopy(wanted, cost, write_once, options);
  };
  StatusOr<Copy> copy = fill();
  Status filled = copy.status();
  if (filled.ok()) {
    const TreeSum& sum = copy->sum;
    json about = {
        {"source", source}, {"bytes", sum.bytes}, {"files", sum.files}, {"sha256", sum.sha256}};
    if (copy->temporary) about["temporary"] = true;
    if (copy->live) about["live"] = true;
    if (const auto& limit = copy->limit)
      about["limit"] = {limit->max_used_percent, limit->min_free_bytes};
    if (const std::string& marker = copy->checksum_marker; !copy->manifest_sha256.empty()) {
      about.update({{"manifest_sha256", copy->manifest_sha256},
                    {"in_source", !copy->location.empty()},
                    {"checksum_marker", std::vector<unsigned char>(marker.begin(), marker.end())},
                    {"shared_bytes", copy->shared_bytes}});
    }
    filled = WriteFileAtomically(path + "/copy.json", about.dump() + "\n", 0600);
  }
  if (filled.ok()) return copy;
  error.clear();
  RemoveCopyAt(path, error);
  return filled;
}

std::vector<ColdCopies::Listed> ColdCopies::List() const {
  std::vector<Listed> listed;
  for (const std::string& project : FoldersIn(folder_)) {
    for (const std::string& service : FoldersIn(folder_ + "/" + project)) {
      for (const std::string& name : FoldersIn(folder_ + "/" + project + "/" + service)) {
        const VolumePlace place{project, service, name};
        StatusOr<Copy> copy = Read(place);
        if (!IsVolumeName(name) || !copy.ok()) continue;
        const Time made_at = ChangedAt(copy->path + "/copy.json");
        listed.push_back({place, *copy, made_at, LacksData(*copy)});
      }
    }
  }
  return listed;
}

Status ColdCopies::Remove(const VolumePlace& place) {
  const std::string path = PathOf(place);
  const std::string removing =
      PathOf({place.project, place.service, std::string(kRemoving) + place.name});
  std::error_code error;
  const bool begun = fs::exists(removing, error);
  if (begun) RemoveCopyAt(removing, error);
  const StatusOr<Copy> copy = Read(place);
  const Status& whole = copy.status();
  if (begun && !error && whole.code() == StatusCode::kNotFound) return OkStatus();
  DROVER_RETURN_IF_ERROR(whole);
  // By another name first: half of it is no copy any more.
  if (!error) fs::rename(path, removing, error);
  if (!error) RemoveCopyAt(removing, error, copy->source);
  return error ? Internal(path + " cannot be removed: " + error.message()) : OkStatus();
}

}  // namespace drover::agent
