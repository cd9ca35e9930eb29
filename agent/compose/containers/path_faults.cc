#include "agent/compose/containers/path_faults.h"

#include <re2/re2.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <optional>
#include <set>

#include "agent/compose/containers/next_container.h"
#include "agent/compose/containers/stopped_folder.h"
#include "agent/compose/project/outcome.h"
#include "agent/policy/policy.h"
#include "common/base/files.h"
#include "common/health/node_log.h"

namespace drover::agent {
namespace {

constexpr int kMostPathFaults = 10;

bool IsEmptyDirectory(const std::string& path) {
  std::error_code error;
  return std::filesystem::is_directory(path, error) && std::filesystem::is_empty(path, error);
}

bool NamesFile(const std::string& path) {
  const std::string extension = std::filesystem::path(path).extension();
  return !extension.empty() && extension != ".d";
}

// An error of stat other than that, such as a denial, leaves it open.
bool IsMissingPath(const std::string& path) {
  std::error_code error;
  return std::filesystem::status(path, error).type() == std::filesystem::file_type::not_found;
}

v1::PathFault MakePathFault(v1::PathFaultKind kind, const ContainerMount& mount,
                            const std::string& source, const std::string& path) {
  v1::PathFault fault;
  fault.set_kind(kind);
  fault.set_path(ValidUtf8(path));
  fault.set_host_path(ValidUtf8(source + path.substr(mount.destination.size())));
  fault.set_mount(
      ValidUtf8((mount.type == "volume" ? mount.name : mount.source) + ":" + mount.destination));
  return fault;
}

// `is_file`: what the container needs there.
std::optional<v1::PathFault> FindLostSource(const ContainerMount& mount, bool is_file) {
  if (mount.type != "bind") return std::nullopt;
  if (IsMissingPath(mount.source))
    return MakePathFault(v1::PATH_FAULT_KIND_MISSING, mount, mount.source, mount.destination);
  if (!is_file || !IsEmptyDirectory(mount.source)) return std::nullopt;
  return MakePathFault(v1::PATH_FAULT_KIND_EMPTY_DIRECTORY, mount, mount.source, mount.destination);
}

class PathExaminer {
 public:
  // Java and OpenSearch have no error codes, so this reads their messages. Lucene reports a lock
  // file that it may not create as missing.
  PathExaminer(Engine* engine, const MountedPaths& container, const std::string& errors)
      : engine_(engine),
        container_(container),
        is_denied_(health::ContainsAny(
            errors, {"AccessDenied", "access_denied", "ermission denied", "not writable",
                     "node.lock", "Read-only file system", "is readable"})),
        is_absent_(health::ContainsAny(
            errors, {"NoSuchFile", "FileNotFound", "No such file", "s a directory",
                     "not a directory", "not exist", "files exists", "Unable to read"})) {
    const std::string name = container.user.substr(0, container.user.find(':'));
    if (name != "0" && name != "root") user_ = container.user;
    if (RE2::FullMatch(name, R"((\d+))", &uid_)) gid_ = uid_;
    RE2::PartialMatch(container.user, R"(:(\d+)$)", &gid_);
  }

  [[nodiscard]] bool is_absent() const { return is_absent_; }

  // Walks down from the mount, as the kernel does.
  [[nodiscard]] std::optional<v1::PathFault> Examine(const std::string& path) const {
    const ContainerMount* mount = MountAt(container_.mounts, path);
    const std::string source =
        mount == nullptr ? "" : FolderOfMount(engine_, {}, *mount).value_or("");
    if (source.empty()) return std::nullopt;
    struct stat info {};
    if (::stat(source.c_str(), &info) != 0) return FindLostSource(*mount, /*is_file=*/false);
    std::string at = mount->destination;
    while (at != path && S_ISDIR(info.st_mode) && Allows(info, S_IXOTH)) {
      const std::string below = path.substr(0, path.find('/', at.size() + 1));
      const std::string on_host = source + below.substr(mount->destination.size());
      struct stat next {};
      if (::lstat(on_host.c_str(), &next) != 0) break;
      at = below;
      info = next;
    }
    const v1::PathFaultKind kind = Judge(*mount, at, info, at == path);
    if (kind == v1::PATH_FAULT_KIND_UNSPECIFIED) return std::nullopt;
    if (kind == v1::PATH_FAULT_KIND_MISSING) return MakePathFault(kind, *mount, source, path);
    const std::string own = OwnDirectoryOf(at, *mount);
    v1::PathFault fault = MakePathFault(kind, *mount, source, at);
    // The owner and the mode are those of `at`, and the cure covers the whole directory.
    if (!own.empty()) fault.set_path(ValidUtf8(own));
    fault.set_is_own_directory(!own.empty());
    fault.set_owner(info.st_uid);
    fault.set_mode(info.st_mode & ACCESSPERMS);
    fault.set_user(ValidUtf8(user_));
    return fault;
  }

 private:
  // `at` is the last part of the path that exists, or that the user may enter.
  [[nodiscard]] v1::PathFaultKind Judge(const ContainerMount& mount, const std::string& at,
                                        const struct stat& info, bool is_whole) const {
    if (S_ISLNK(info.st_mode)) return v1::PATH_FAULT_KIND_UNSPECIFIED;
    const bool is_own = !OwnDirectoryOf(at, mount).empty();
    const bool is_directory = S_ISDIR(info.st_mode);
    if (is_denied_ && !Allows(info, is_directory && !is_whole ? S_IXOTH : S_IROTH))
      return is_own ? v1::PATH_FAULT_KIND_UNWRITABLE : v1::PATH_FAULT_KIND_UNREADABLE;
    if (is_absent_ && !is_whole && !is_own && is_directory) return v1::PATH_FAULT_KIND_MISSING;
    // Configuration files need not be writable.
    if (!is_denied_ || (!is_own && !is_directory)) return v1::PATH_FAULT_KIND_UNSPECIFIED;
    if (!mount.writable && (is_own || !is_whole)) return v1::PATH_FAULT_KIND_READ_ONLY_MOUNT;
    return Allows(info, S_IWOTH) || !mount.writable ? v1::PATH_FAULT_KIND_UNSPECIFIED
                                                    : v1::PATH_FAULT_KIND_UNWRITABLE;
  }

  // `bit` is that of the others. A user without a known ID is not root: OpenSearch refuses that.
  [[nodiscard]] bool Allows(const struct stat& info, mode_t bit) const {
    const bool is_owner = uid_ == 0 ? info.st_uid != 0 : info.st_uid == uid_;
    const bool is_in_group = uid_ == 0 ? info.st_gid != 0 : info.st_gid == gid_;
    const mode_t shift = is_owner ? 6 : is_in_group ? 3 : 0;
    return (info.st_mode & (bit << shift)) != 0;
  }

  // Empty unless `path` lies in one within that mount.
  [[nodiscard]] std::string OwnDirectoryOf(const std::string& path,
                                           const ContainerMount& mount) const {
    for (const std::string& own : container_.own_directories) {
      if (!own.empty() && LiesUnder(path, own))
        return LiesUnder(own, mount.destination) ? own : mount.destination;
    }
    return "";
  }

  Engine* const engine_;
  const MountedPaths& container_;
  const bool is_denied_, is_absent_;
  std::string user_;
  uint32_t uid_ = 0, gid_ = 0;
};

void AddOnce(const std::optional<v1::PathFault>& fault, PathFaults* faults) {
  if (fault && faults->size() < kMostPathFaults &&
      std::ranges::count(*faults, fault->path(), &v1::PathFault::path) == 0)
    *faults->Add() = *fault;
}

}  // namespace

void AddPathFaults(Engine* engine, const MountedPaths& container, const std::string& errors,
                   PathFaults* faults) {
  const PathExaminer examiner(engine, container, errors);
  // An error names only the first of them, or none.
  for (const ContainerMount& mount : container.mounts) {
    if (examiner.is_absent() && NamesFile(mount.destination))
      AddOnce(FindLostSource(mount, /*is_file=*/true), faults);
  }
  static const RE2 path_pattern(R"((/[\w.@+/-]*[\w@+-]))");
  re2::StringPiece rest(errors);
  for (std::string path; RE2::FindAndConsume(&rest, path_pattern, &path);)
    AddOnce(examiner.Examine(CleanPath(path)), faults);
}

void AddLostMounts(const std::string& proc, const ContainerDetail& running,
                   const std::vector<ContainerMount>& next, PathFaults* faults) {
  for (const ContainerMount& mount : running.mounts) {
    const ContainerMount* again = MountAt(next, mount.destination);
    if (running.pid == 0 || again == nullptr || again->source != mount.source) continue;
    const std::string held = proc + "/" + std::to_string(running.pid) + "/root" + mount.destination;
    struct stat info {};
    const bool is_held = stat(held.c_str(), &info) == 0 && S_ISREG(info.st_mode);
    std::optional<v1::PathFault> fault = FindLostSource(mount, is_held);
    if (fault && is_held) {
      fault->set_is_in_container(true);
      fault->set_owner(info.st_uid);
      fault->set_mode(info.st_mode & ACCESSPERMS);
    }
    AddOnce(fault, faults);
  }
}

}  // namespace drover::agent
