#include "agent/volumes/cold_copy.h"

#include <sys/stat.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <set>

#include "agent/volumes/descriptor.h"
#include "agent/volumes/translog.h"
#include "common/base/files.h"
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
void RemoveCopyAt(const std::string& path, std::error_code& error) {
  if (const StatusOr<std::string> source = ReadFile(path + "/location"); source.ok()) {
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
  DROVER_ASSIGN_OR_RETURN(const LinkedTree tree,
                          LinkTree(copy.source, copy.data(), write_once, options));
  DROVER_RETURN_IF_ERROR(SyncDisk(folder, copy.data()));
  const std::string manifest = FormatManifest(tree.manifest);
  DROVER_RETURN_IF_ERROR(WriteFileAtomically(copy.path + "/manifest", manifest, 0600));
  copy.sum = tree.sum;
  copy.manifest_sha256 = crypto::Sha256Hex(manifest);
  copy.checksum_marker = write_once.checksum_marker;
  copy.shared_bytes = tree.shared_bytes;
  return copy;
}

StatusOr<ColdCopies::Copy> FillCopy(ColdCopies::Copy copy, const WriteOnceFiles& write_once,
                                    const CopyOptions& options) {
  const std::string& source = copy.source;
  DROVER_ASSIGN_OR_RETURN(const TreeLook look, LookAtTree(source));
  // A node's data is never without a file: this is a mount point without its mount.
  if (look.files == 0) {
    return FailedPrecondition(source +
                              " is empty and was not backed up: an OpenSearch data directory is "
                              "never empty, so check that its disk is mounted");
  }
  if (!write_once.patterns.empty()) {
    StatusOr<ColdCopies::Copy> linked = FillByLinks(copy, write_once, options);
    if (linked.status().code() != StatusCode::kUnimplemented) return linked;
    linked =
        FillByLinks({source, copy.path, {}, LocationIn(source, copy.path)}, write_once, options);
    if (linked.ok() || !options.go_on().ok()) return linked;
  }
  DROVER_ASSIGN_OR_RETURN(const Descriptor folder, MakeDataFolder(copy));
  DROVER_RETURN_IF_ERROR(CheckRoom(copy.path, look.bytes, "The volume backup of " + source));
  options.total(look.bytes);
  DROVER_ASSIGN_OR_RETURN(copy.sum, CopyTree(source, copy.data(), options));
  DROVER_RETURN_IF_ERROR(SyncDisk(folder, copy.path));
  return copy;
}

StatusOr<Manifest> ReadManifest(const ColdCopies::Copy& copy) {
  const std::string path = copy.path + "/manifest";
  DROVER_ASSIGN_OR_RETURN(const std::string text, ReadFile(path, size_t{1} << 30));
  if (crypto::Sha256Hex(text) != copy.manifest_sha256) return DataLoss(path + " is damaged");
  return ParseManifest(text);
}

// The first path in `source` that matches a pattern and `counts`; empty if there is none.
StatusOr<std::string> FindMatch(const std::string& source, const std::vector<std::string>& patterns,
                                const std::function<bool(const std::string&)>& counts) {
  std::error_code error;
  for (fs::recursive_directory_iterator it(source, error), end; !error && it != end;
       it.increment(error)) {
    const std::string path = it->path().lexically_relative(source);
    if (path == kKeptFolder) it.disable_recursion_pending();
    if (MatchesAny(patterns, path) && counts(path)) return path;
  }
  if (error) return Internal(source + " cannot be read: " + error.message());
  return "";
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

std::string ColdCopies::PathOf(const VolumePlace& place) const {
  return folder_ + "/" + place.project + "/" + place.service + "/" + place.name;
}

StatusOr<ColdCopies::Copy> ColdCopies::Read(const std::string& path) const {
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
    if (!about.contains("manifest_sha256")) return copy;
    if (about.at("in_source")) copy.location = LocationIn(copy.source, path);
    copy.manifest_sha256 = about.at("manifest_sha256");
    const std::vector<unsigned char> marker = about.at("checksum_marker");
    copy.checksum_marker.assign(marker.begin(), marker.end());
    copy.shared_bytes = about.at("shared_bytes");
    return copy;
  } catch (const json::exception&) {
    return DataLoss(path + "/copy.json is damaged; inspect the backup and move it elsewhere");
  }
}

StatusOr<ColdCopies::Copy> ColdCopies::Find(const VolumePlace& place) const {
  return Read(PathOf(place));
}

StatusOr<ColdCopies::Copy> ColdCopies::FindOrClear(const VolumePlace& place) const {
  const std::string path = PathOf(place);
  StatusOr<Copy> copy = Read(path);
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
  if (copy.status().code() != StatusCode::kNotFound) return copy;
  const std::string path = PathOf(place);
  std::error_code error;
  fs::create_directories(path, error);
  if (error) return Internal(path + " cannot be created: " + error.message());
  fs::permissions(folder_, fs::perms::owner_all, error);
  copy = FillCopy({source, path, {}}, write_once, options);
  Status filled = copy.status();
  if (filled.ok()) {
    const TreeSum& sum = copy->sum;
    json about = {
        {"source", source}, {"bytes", sum.bytes}, {"files", sum.files}, {"sha256", sum.sha256}};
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

Status ColdCopies::Extract(const Copy& copy, const std::string& target,
                           const CopyOptions& options) {
  const auto extract = [&]() -> StatusOr<TreeSum> {
    if (copy.manifest_sha256.empty()) return CopyTree(copy.data(), target, options);
    DROVER_ASSIGN_OR_RETURN(const Manifest manifest, ReadManifest(copy));
    return RestoreLinkedTree(copy.data(), target, manifest, copy.checksum_marker, options);
  };
  options.total(copy.sum.bytes);
  const StatusOr<TreeSum> sum = extract();
  if (sum.ok() ? sum->sha256 == copy.sum.sha256 : sum.status().code() != StatusCode::kDataLoss) {
    return sum.status();
  }
  return DataLoss("The volume backup " + copy.path + " has changed since it was created" +
                  (sum.ok() ? "" : " (" + Message(sum.status()) + ")") +
                  "; nothing was moved. If the upgrade took a snapshot, roll back with --tier 3");
}

StatusOr<ManifestEntry> ColdCopies::TopOf(const Copy& copy) {
  if (!copy.manifest_sha256.empty()) {
    DROVER_ASSIGN_OR_RETURN(const Manifest manifest, ReadManifest(copy));
    return manifest.at("");
  }
  struct stat info {};
  if (::stat(copy.data().c_str(), &info) != 0) return FileFailure(copy.data(), "inspected");
  return ManifestEntryOf(info, false);
}

StatusOr<std::string> ColdCopies::FindAdded(const Copy& copy, const std::string& source,
                                            const std::vector<std::string>& patterns) {
  return FindMatch(source, patterns,
                   [&copy](const std::string& path) { return !IsFile(copy.data() + "/" + path); });
}

StatusOr<std::string> ColdCopies::FindWritten(const Copy& copy, const std::string& source,
                                              const std::vector<std::string>& patterns) {
  std::set<std::string> compared;
  const auto is_written = [&](const std::string& path) {
    if (!path.ends_with(".tlog")) return !IsFile(copy.data() + "/" + path);
    const std::string directory = "/" + fs::path(path).parent_path().string();
    return compared.insert(directory).second &&
           !IsTranslogUnwritten(copy.data() + directory, source + directory);
  };
  StatusOr<std::string> found = FindMatch(source, patterns, is_written);
  if (!found.ok() || !found->empty()) return found;
  return FindMatch(copy.data(), patterns, is_written);
}

std::vector<ColdCopies::Listed> ColdCopies::List() const {
  std::vector<Listed> listed;
  for (const std::string& project : FoldersIn(folder_)) {
    for (const std::string& service : FoldersIn(folder_ + "/" + project)) {
      for (const std::string& name : FoldersIn(folder_ + "/" + project + "/" + service)) {
        const VolumePlace place{project, service, name};
        StatusOr<Copy> copy = Read(PathOf(place));
        if (!IsVolumeName(name) || !copy.ok()) continue;
        const Time made_at = ChangedAt(copy->path + "/copy.json");
        listed.push_back({place, *std::move(copy), made_at});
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
  const Status whole = Read(path).status();
  if (begun && !error && whole.code() == StatusCode::kNotFound) return OkStatus();
  DROVER_RETURN_IF_ERROR(whole);
  // By another name first: half of it is no copy any more.
  if (!error) fs::rename(path, removing, error);
  if (!error) RemoveCopyAt(removing, error);
  return error ? Internal(path + " cannot be removed: " + error.message()) : OkStatus();
}

}  // namespace drover::agent
