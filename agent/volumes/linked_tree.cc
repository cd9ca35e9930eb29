#include "agent/volumes/linked_tree.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/sendfile.h>
#include <unistd.h>
#include <zlib.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <optional>
#include <utility>

#include "agent/volumes/cold_copy.h"
#include "agent/volumes/entry_copy.h"

namespace drover::agent {
namespace {

constexpr int64_t kSmallFileBytes = int64_t{1} << 20;
constexpr int64_t kChunkBytes = int64_t{1} << 20;
constexpr int64_t kChecksumBytes = 8;

Descriptor OpenOriginal(const Entry& entry) {
  return Descriptor(::openat(entry.from.get(), entry.name.c_str(),
                             O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
}

Descriptor CreateCopy(const Entry& entry) {
  return Descriptor(::openat(entry.to.get(), entry.name.c_str(),
                             O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600));
}

Status CheckRoomFor(const Entry& entry, const struct stat& info, const std::string& target) {
  if (info.st_size <= kSmallFileBytes) return OkStatus();
  return CheckRoom(target, static_cast<uint64_t>(info.st_size), "The copy of " + entry.path);
}

// Makes reflinks until one fails, and hard links from then on.
class FileSharer {
 public:
  // False if the two directories allow neither.
  StatusOr<bool> Share(const Entry& entry, const struct stat& info) {
    if (reflinks_) {
      const Descriptor from = OpenOriginal(entry);
      const Descriptor to = CreateCopy(entry);
      if (!from.open() || !to.open()) return FileFailure("The copy of " + entry.path, "created");
      if (::ioctl(to.get(), FICLONE, from.get()) == 0) {
        DROVER_RETURN_IF_ERROR(CopyAttributes(entry, info));
        return true;
      }
      reflinks_ = false;
      ::unlinkat(entry.to.get(), entry.name.c_str(), 0);
    }
    const char* name = entry.name.c_str();
    if (::linkat(entry.from.get(), name, entry.to.get(), name, 0) == 0) return true;
    if (RulesOutLinks(errno)) return false;
    return FileFailure(entry.path, "linked");
  }

 private:
  bool reflinks_ = true;
};

Status CopyWholeFile(const Entry& entry, const struct stat& info, const CopyOptions& options) {
  const Descriptor from = OpenOriginal(entry);
  const Descriptor to = CreateCopy(entry);
  if (!from.open() || !to.open()) return FileFailure("The copy of " + entry.path, "created");
  for (off_t at = 0; at < info.st_size;) {
    DROVER_RETURN_IF_ERROR(options.go_on());
    if (::sendfile(to.get(), from.get(), &at, 16 * kChunkBytes) <= 0) {
      return FileFailure("The copy of " + entry.path, "written");
    }
  }
  return CopyAttributes(entry, info);
}

// No value: the file has no checksum.
std::optional<uint64_t> ChecksumInFooter(const Descriptor& file, int64_t size,
                                         const std::string& marker) {
  std::string footer(marker.size() + kChecksumBytes, '\0');
  const int64_t at = size - std::ssize(footer);
  if (marker.empty() || at < 0 ||
      ::pread(file.get(), footer.data(), footer.size(), at) != std::ssize(footer) ||
      !footer.starts_with(marker)) {
    return std::nullopt;
  }
  uint64_t checksum = 0;
  for (const char byte : footer.substr(marker.size())) {
    checksum = (checksum << 8) | static_cast<unsigned char>(byte);
  }
  return checksum;
}

StatusOr<bool> IsIntact(const Entry& entry, const struct stat& info, const ManifestEntry& recorded,
                        const std::string& marker, const FileTrust& is_trusted,
                        const CopyOptions& options) {
  const ManifestEntry now = ManifestEntryOf(info, true);
  if (!S_ISREG(info.st_mode) || now.size != recorded.size) return false;
  // It is still the live file, and nothing has touched it.
  if ((info.st_nlink > 1 && now == recorded) || is_trusted(now, recorded)) return true;
  const Descriptor file = OpenOriginal(entry);
  if (!file.open()) return FileFailure(entry.path, "read");
  const std::optional<uint64_t> expected = ChecksumInFooter(file, now.size, marker);
  if (!expected) return now.mtime_ns == recorded.mtime_ns;
  std::vector<Bytef> chunk(kChunkBytes);
  uLong checksum = 0;
  for (int64_t at = 0, end = now.size - kChecksumBytes; at < end;) {
    DROVER_RETURN_IF_ERROR(options.go_on());
    const auto wanted = static_cast<size_t>(std::min(kChunkBytes, end - at));
    const ssize_t size = ::pread(file.get(), chunk.data(), wanted, at);
    if (size <= 0) return FileFailure(entry.path, "read");
    checksum = ::crc32(checksum, chunk.data(), static_cast<uInt>(size));
    at += size;
  }
  return checksum == *expected;
}

// A commit, a new translog generation and new metadata each change the name of a file. While none
// changes, Lucene keeps the files of its commit, and the translog only grows. In descending order,
// the translog's checkpoint is copied before its operations, and the node's metadata after the
// shards, so that it has the mapping of every operation.
class LiveCopier {
 public:
  LiveCopier(const WriteOnceFiles& files, bool links, CopyOptions options)
      : files_(files), links_(links), options_(std::move(options)) {
    options_.may_change = options_.reverse = true;
  }

  // `prefix` is empty, or the path of `source` with a slash.
  Status Copy(const std::string& source, const std::string& target, const std::string& prefix) {
    CopyOptions options = options_;
    if (!prefix.empty()) options.omitted.clear();
    options.handler = [&](const Entry& entry, const std::string& path,
                          struct stat* info) -> StatusOr<bool> {
      if (S_ISDIR(info->st_mode) && prefix.empty() &&
          MatchesAny({"nodes/*/_state", "nodes/*/indices/*/*"}, path)) {
        DROVER_RETURN_IF_ERROR(CopyUnchanged(entry, path + "/"));
        return true;
      }
      if (!links_ || !S_ISREG(info->st_mode) || !MatchesAny(files_.patterns, prefix + path) ||
          budget_.Takes(*info))
        return false;
      // No commit has it yet, and its link would go on growing.
      if (!files_.checksum_marker.empty()) {
        const Descriptor file = OpenOriginal(entry);
        if (!file.open()) return FileFailure(entry.path, "read");
        if (!ChecksumInFooter(file, info->st_size, files_.checksum_marker)) return true;
      }
      DROVER_ASSIGN_OR_RETURN(const bool shared, sharer_.Share(entry, *info));
      if (!shared) return FailedPrecondition(prefix + path + " cannot be linked");
      shared_bytes_ += static_cast<uint64_t>(info->st_size);
      return true;
    };
    return CopyTree(source, target, options).status();
  }

  [[nodiscard]] uint64_t shared_bytes() const { return shared_bytes_; }

 private:
  // Without Lucene's segments, which come and go between commits.
  static std::vector<std::string> MutableNames(const Descriptor& directory) {
    auto names = NamesIn(directory, "").value_or(std::vector<std::string>());
    for (const char* name : {"_state", "index", "translog"}) {
      const StatusOr<Descriptor> inner = OpenFolderIn(directory, name, name);
      if (!inner.ok()) continue;
      for (std::string& file : NamesIn(*inner, name).value_or(std::vector<std::string>()))
        names.push_back(std::move(file));
    }
    std::erase_if(names, [](const std::string& name) { return name.starts_with('_'); });
    return names;
  }

  Status CopyUnchanged(const Entry& entry, const std::string& prefix) {
    constexpr int kAttempts = 25;
    for (int attempt = 0; attempt < kAttempts; ++attempt) {
      DROVER_ASSIGN_OR_RETURN(const Descriptor from,
                              OpenFolderIn(entry.from, entry.name, entry.path));
      DROVER_ASSIGN_OR_RETURN(const Descriptor to, MakeFolderIn(entry.to, entry.name, entry.path));
      const std::vector<std::string> before = MutableNames(from);
      const Status copied = Copy(from.ProcPath(), to.ProcPath(), prefix);
      if (copied.ok() && before == MutableNames(from)) return OkStatus();
      if (!copied.ok() && copied.code() != StatusCode::kDataLoss)
        return Annotate(copied, entry.path);
      std::error_code error;
      std::filesystem::remove_all(entry.to.ProcPath() + "/" + entry.name, error);
    }
    return FailedPrecondition(entry.path + " keeps changing; try again when clients write less");
  }

  const WriteOnceFiles& files_;
  const bool links_;
  CopyOptions options_;
  FileSharer sharer_;
  SmallFileBudget budget_;
  uint64_t shared_bytes_ = 0;
};

}  // namespace

bool MatchesAny(const std::vector<std::string>& patterns, const std::string& path) {
  return std::ranges::any_of(patterns, [&path](const std::string& pattern) {
    return ::fnmatch(pattern.c_str(), path.c_str(), FNM_PATHNAME) == 0;
  });
}

bool SmallFileBudget::Takes(const struct stat& info) {
  const int64_t used = info.st_blocks * 512;
  if (used > std::min(kSmallFileBytes, left_)) return false;
  left_ -= used;
  return true;
}

bool RulesOutLinks(int error) {
  return error == EXDEV || error == EPERM || error == EMLINK || error == ENOTSUP;
}

StatusOr<LinkedTree> LinkTree(const std::string& source, const std::string& target,
                              const WriteOnceFiles& files, CopyOptions options) {
  LinkedTree tree;
  FileSharer sharer;
  SmallFileBudget budget;
  uint64_t shared_files = 0;
  options.handler = [&](const Entry& entry, const std::string& path,
                        struct stat* info) -> StatusOr<bool> {
    tree.manifest[path] = ManifestEntryOf(*info, false);
    if (!S_ISREG(info->st_mode)) return false;
    if (!MatchesAny(files.patterns, path)) {
      DROVER_RETURN_IF_ERROR(CheckRoomFor(entry, *info, target));
      return false;
    }
    if (budget.Takes(*info)) return false;
    DROVER_ASSIGN_OR_RETURN(const bool shared, sharer.Share(entry, *info));
    if (!shared) return MakeStatus(StatusCode::kUnimplemented, entry.path + " cannot be linked");
    struct stat linked {};
    if (::fstatat(entry.to.get(), entry.name.c_str(), &linked, AT_SYMLINK_NOFOLLOW) != 0) {
      return FileFailure("The copy of " + entry.path, "inspected");
    }
    tree.manifest[path] = ManifestEntryOf(linked, true);
    tree.shared_bytes += static_cast<uint64_t>(linked.st_size);
    ++shared_files;
    return true;
  };
  DROVER_ASSIGN_OR_RETURN(tree.sum, CopyTree(source, target, options));
  tree.sum.bytes += tree.shared_bytes;
  tree.sum.files += shared_files;
  return tree;
}

StatusOr<std::vector<std::string>> NamesBesideNodes(const std::string& source) {
  constexpr char kNodes[] = "nodes";
  DROVER_ASSIGN_OR_RETURN(const Descriptor top, OpenFolder(source));
  // The copy of a symbolic link could lead to the live data.
  DROVER_RETURN_IF_ERROR(OpenFolderIn(top, kNodes, source + "/" + kNodes).status());
  DROVER_ASSIGN_OR_RETURN(std::vector<std::string> names, NamesIn(top, source));
  std::erase(names, kNodes);
  return names;
}

StatusOr<uint64_t> LinkLiveData(const std::string& source, const std::string& target,
                                const WriteOnceFiles& files, bool links, CopyOptions options) {
  LiveCopier copier(files, links, std::move(options));
  DROVER_RETURN_IF_ERROR(copier.Copy(source, target, ""));
  return copier.shared_bytes();
}

StatusOr<TreeSum> RestoreLinkedTree(const std::string& source, const std::string& target,
                                    const Manifest& manifest, const std::string& checksum_marker,
                                    const FileTrust& is_trusted, bool shares, CopyOptions options) {
  FileSharer sharer;
  uint64_t copied = 0, verified = 0;
  options.progress = [&, report = options.progress](uint64_t bytes) {
    copied = bytes;
    report(copied + verified);
  };
  options.handler = [&](const Entry& entry, const std::string& path,
                        struct stat* info) -> StatusOr<bool> {
    const auto found = manifest.find(path);
    if (found == manifest.end()) return false;  // the sum will differ
    const ManifestEntry& recorded = found->second;
    const struct stat now = *info;
    info->st_uid = recorded.uid;
    info->st_gid = recorded.gid;
    info->st_mode = (now.st_mode & S_IFMT) | (recorded.mode & 07777);
    if (!recorded.shared) return false;
    DROVER_ASSIGN_OR_RETURN(const bool intact,
                            IsIntact(entry, now, recorded, checksum_marker, is_trusted, options));
    if (!intact) return DataLoss(entry.path + " is damaged");
    verified += static_cast<uint64_t>(now.st_size);
    options.progress(copied);
    if (!shares) return true;
    // Changing the owner of a hard link would change the data that is being replaced too.
    if (now.st_uid == info->st_uid && now.st_gid == info->st_gid && now.st_mode == info->st_mode) {
      DROVER_ASSIGN_OR_RETURN(const bool shared, sharer.Share(entry, *info));
      if (shared) return true;
    }
    DROVER_RETURN_IF_ERROR(CheckRoomFor(entry, now, target));
    DROVER_RETURN_IF_ERROR(CopyWholeFile(entry, *info, options));
    return true;
  };
  return CopyTree(source, target, options);
}

}  // namespace drover::agent
