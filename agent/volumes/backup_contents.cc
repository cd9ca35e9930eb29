// The parts of ColdCopies that read the files of a backup.
#include <sys/stat.h>

#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <set>

#include "agent/volumes/cold_copy.h"
#include "agent/volumes/descriptor.h"
#include "agent/volumes/translog.h"
#include "common/base/files.h"
#include "common/crypto/crypto.h"

namespace drover::agent {
namespace {

namespace fs = std::filesystem;

// Beside copy.json. The first is as old as the beginning of the last Verify that has passed.
constexpr char kVerified[] = "/verified";
constexpr char kDamaged[] = "/damaged";
constexpr auto kVerifiedFor = std::chrono::days(1);

StatusOr<Manifest> ReadManifest(const ColdCopies::Copy& copy) {
  const std::string path = copy.path + "/manifest";
  DROVER_ASSIGN_OR_RETURN(const std::string text, ReadFile(path, size_t{1} << 30));
  if (crypto::Sha256Hex(text) != copy.manifest_sha256) return DataLoss(path + " is damaged");
  return ParseManifest(text);
}

// The bytes of shared files that a restore into `target` has to copy. DATA_LOSS if an entry is not
// as in the manifest.
StatusOr<uint64_t> CompareWithManifest(const ColdCopies::Copy& copy, const std::string& target) {
  if (copy.manifest_sha256.empty()) return uint64_t{0};
  DROVER_ASSIGN_OR_RETURN(const Manifest manifest, ReadManifest(copy));
  struct stat top {};
  if (::stat(target.c_str(), &top) != 0) return FileFailure(target, "inspected");
  uint64_t bytes = 0;
  for (const auto& [name, recorded] : manifest) {
    const std::string path = copy.data() + "/" + name;
    struct stat now {};
    if (::lstat(path.c_str(), &now) != 0)
      return errno == ENOENT ? DataLoss(path + " is missing") : FileFailure(path, "inspected");
    if (S_ISREG(recorded.mode) && now.st_size != recorded.size)
      return DataLoss(path + " is damaged");
    // The backup was made by links, so they work between these two unless the data has moved.
    const bool links = (now.st_dev == top.st_dev || target == copy.source) &&
                       now.st_uid == recorded.uid && now.st_gid == recorded.gid &&
                       now.st_mode == recorded.mode;
    if (recorded.shared && !links) bytes += static_cast<uint64_t>(recorded.size);
  }
  return bytes;
}

// The first path in `source` that matches a pattern and `counts`; empty if there is none.
StatusOr<std::string> FindMatch(const std::string& source, const std::vector<std::string>& patterns,
                                const std::function<bool(const std::string&)>& counts) {
  std::error_code error;
  for (fs::recursive_directory_iterator it(source, error), end; !error && it != end;
       it.increment(error)) {
    std::string path = it->path().lexically_relative(source);
    if (path == kKeptFolder) it.disable_recursion_pending();
    if (MatchesAny(patterns, path) && counts(path)) return path;
  }
  if (error) return Internal(source + " cannot be read: " + error.message());
  return "";
}

FileTrust UntouchedSinceVerified(const ColdCopies::Copy& copy) {
  struct stat info {};
  const bool is_recent =
      ::stat((copy.path + kVerified).c_str(), &info) == 0 &&
      std::chrono::system_clock::now() - std::chrono::system_clock::from_time_t(info.st_mtime) <
          kVerifiedFor;
  const int64_t since = is_recent ? ManifestEntryOf(info, false).mtime_ns : 0;
  return [since](const ManifestEntry& now, const ManifestEntry& /*recorded*/) {
    return now.ctime_ns < since;
  };
}

Status Unpack(const ColdCopies::Copy& copy, const std::string& target, const FileTrust& is_trusted,
              bool shares, const CopyOptions& options) {
  const auto extract = [&]() -> StatusOr<TreeSum> {
    if (copy.manifest_sha256.empty()) return CopyTree(copy.data(), target, options);
    DROVER_ASSIGN_OR_RETURN(const Manifest manifest, ReadManifest(copy));
    return RestoreLinkedTree(copy.data(), target, manifest, copy.checksum_marker, is_trusted,
                             shares, options);
  };
  const StatusOr<TreeSum> sum = extract();
  if (sum.ok() ? sum->sha256 == copy.sum.sha256 : sum.status().code() != StatusCode::kDataLoss)
    return sum.status();
  return DataLoss(copy.path + " has changed since it was created" +
                  (sum.ok() ? "" : " (" + Message(sum.status()) + ")"));
}

// The sum of the copied files comes from copying them.
Status CheckContents(const ColdCopies::Copy& copy, const FileTrust& is_trusted,
                     const CopyOptions& options) {
  std::string scratch = copy.path + "/.check-XXXXXX";
  if (::mkdtemp(scratch.data()) == nullptr) return FileFailure(scratch, "created");
  Status checked = Unpack(copy, scratch, is_trusted, /*shares=*/false, options);
  std::error_code ignored;
  fs::remove_all(scratch, ignored);
  return checked;
}

Status RemoveOtherShards(const std::string& data, const std::vector<std::string>& shards) {
  const std::set<fs::path> kept(shards.begin(), shards.end());
  std::vector<fs::path> others;
  const auto note = [&](const fs::path& shard) {
    if (!kept.contains(shard.parent_path().filename() / shard.filename())) others.push_back(shard);
    return false;
  };
  DROVER_RETURN_IF_ERROR(FindMatch(data, {"nodes/*/indices/*/[0-9]*"}, note).status());
  for (const fs::path& shard : others) fs::remove_all(data / shard);
  return OkStatus();
}

}  // namespace

bool ColdCopies::LacksData(const Copy& copy) {
  std::error_code error;
  return !copy.source.empty() &&
         (fs::is_empty(copy.data(), error) || error == std::errc::no_such_file_or_directory);
}

Status ColdCopies::CheckExtract(const Copy& copy, const std::string& target) {
  if (LacksData(copy)) return DataLoss("the files of the backup are missing from " + copy.data());
  DROVER_ASSIGN_OR_RETURN(const uint64_t unshared, CompareWithManifest(copy, target));
  DROVER_ASSIGN_OR_RETURN(const TreeLook look, LookAtTree(copy.data()));
  if (look.files != copy.sum.files || (copy.manifest_sha256.empty() && look.bytes < copy.sum.bytes))
    return DataLoss(copy.data() + " has changed since it was created");
  if (IsFile(copy.path + kDamaged))
    return DataLoss(ReadFile(copy.path + kDamaged).value_or(copy.path + " is damaged"));
  if (copy.live) {
    const auto is_unwritten = [](const ManifestEntry& now, const ManifestEntry& recorded) {
      return now.mtime_ns == recorded.mtime_ns;
    };
    Status checked = CheckContents(copy, is_unwritten, {});
    if (checked.code() == StatusCode::kDataLoss) return checked;
  }
  return CheckRoom(target, copy.sum.bytes - copy.shared_bytes + unshared, "the restore");
}

Status ColdCopies::Verify(const Copy& copy, const CopyOptions& options) {
  const std::string begun = copy.path + kVerified + ".new";
  DROVER_RETURN_IF_ERROR(WriteFileAtomically(begun, "", 0600));
  Status checked = CheckContents(copy, UntouchedSinceVerified(copy), options);
  if (checked.code() == StatusCode::kDataLoss)
    checked.Update(WriteFileAtomically(copy.path + kDamaged, Message(checked), 0600));
  if (checked.ok()) fs::rename(begun, copy.path + kVerified);
  return checked;
}

Status ColdCopies::Extract(const Copy& copy, const std::string& target,
                           const CopyOptions& options) {
  options.total(copy.sum.bytes);
  Status unpacked = Unpack(copy, target, UntouchedSinceVerified(copy), /*shares=*/true, options);
  if (unpacked.code() == StatusCode::kDataLoss)
    return DataLoss("The volume backup " + Message(unpacked) +
                    "; nothing was moved. If the upgrade took a snapshot, roll back with --tier 3");
  return unpacked.ok() && copy.live ? RemoveOtherShards(target, options.shards) : unpacked;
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

}  // namespace drover::agent
