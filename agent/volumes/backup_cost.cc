#include "agent/volumes/backup_cost.h"

#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <cerrno>

#include "agent/volumes/cold_copy.h"
#include "agent/volumes/descriptor.h"

namespace drover::agent {
namespace {

// Always the same, so that the next probe removes a link that a crash has left.
constexpr char kProbeLink[] = ".drover-link-probe";

// NOT_FOUND if a merge has removed the file meanwhile.
StatusOr<bool> CanShare(const Descriptor& from, const std::string& name, const Descriptor& to) {
  const Descriptor file(
      ::openat(from.get(), name.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  const Descriptor clone(::openat(to.get(), ".", O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600));
  if (::ioctl(clone.get(), FICLONE, file.get()) == 0) return true;
  ::unlinkat(to.get(), kProbeLink, 0);
  if (::linkat(from.get(), name.c_str(), to.get(), kProbeLink, 0) != 0) {
    if (errno == ENOENT) return FileFailure(name, "linked");
    return !RulesOutLinks(errno);
  }
  ::unlinkat(to.get(), kProbeLink, 0);
  return true;
}

struct DataSurvey {
  const Descriptor &source, &backups;
  const WriteOnceFiles& write_once;
  const std::vector<std::string>& omitted;
  SmallFileBudget budget = {};
  uint64_t total_bytes = 0, shared_bytes = 0;
  bool links_to_backups = true, links_in_source = false;

  // `prefix` is empty or ends with a slash.
  Status AddDirectory(const Descriptor& directory, const std::string& prefix) {
    DROVER_ASSIGN_OR_RETURN(const std::vector<std::string> names, NamesIn(directory, prefix));
    for (const std::string& name : names) {
      const std::string path = prefix + name;
      if (path == kKeptFolder || MatchesAny(omitted, path)) continue;
      Status added = AddEntry(directory, name, path);
      if (!added.ok() && added.code() != StatusCode::kNotFound) return added;
    }
    return OkStatus();
  }

  Status AddEntry(const Descriptor& directory, const std::string& name, const std::string& path) {
    struct stat info {};
    if (::fstatat(directory.get(), name.c_str(), &info, AT_SYMLINK_NOFOLLOW) != 0)
      return FileFailure(path, "inspected");
    if (S_ISDIR(info.st_mode)) {
      DROVER_ASSIGN_OR_RETURN(const Descriptor inner, OpenFolderIn(directory, name, path));
      return AddDirectory(inner, path + "/");
    }
    if (!S_ISREG(info.st_mode)) return OkStatus();
    const bool is_shared = MatchesAny(write_once.patterns, path) && !budget.Takes(info);
    if (is_shared && shared_bytes == 0) DROVER_RETURN_IF_ERROR(Probe(directory, name));
    total_bytes += static_cast<uint64_t>(info.st_size);
    if (is_shared) shared_bytes += static_cast<uint64_t>(info.st_size);
    return OkStatus();
  }

  Status Probe(const Descriptor& directory, const std::string& name) {
    DROVER_ASSIGN_OR_RETURN(links_to_backups, CanShare(directory, name, backups));
    if (links_to_backups) return OkStatus();
    DROVER_ASSIGN_OR_RETURN(links_in_source, CanShare(directory, name, source));
    return OkStatus();
  }
};

}  // namespace

StatusOr<BackupCost> MeasureBackup(const std::string& source, const std::string& backups,
                                   const WriteOnceFiles& write_once,
                                   const std::vector<std::string>& omitted) {
  DROVER_ASSIGN_OR_RETURN(const Descriptor from, OpenFolder(source));
  DROVER_ASSIGN_OR_RETURN(const Descriptor to, OpenFolder(backups));
  DataSurvey survey{from, to, write_once, omitted};
  if (const Status read = survey.AddDirectory(from, ""); !read.ok()) return Annotate(read, source);
  const uint64_t total = survey.total_bytes, copied = total - survey.shared_bytes;
  if (survey.links_to_backups) return BackupCost{true, copied, total, backups};
  const bool only_a_copy_fits =
      !CheckRoom(source, copied, "").ok() && CheckRoom(backups, total, "").ok();
  if (survey.links_in_source && !only_a_copy_fits) return BackupCost{true, copied, total, source};
  return BackupCost{false, total, total, backups};
}

}  // namespace drover::agent
