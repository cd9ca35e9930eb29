#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <climits>
#include <list>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "agent/volumes/descriptor.h"
#include "agent/volumes/entry_copy.h"
#include "agent/volumes/linked_tree.h"
#include "agent/volumes/piece_line.h"
#include "agent/volumes/tree.h"

namespace drover::agent {
namespace {

Status Changed(const std::string& source) {
  return DataLoss(source +
                  " changed during the copy; check whether a process is still writing to it");
}

// The same folder in both trees.
struct Folder {
  Descriptor from;
  Descriptor to;
  std::string path;    // in the source
  std::string inside;  // the same from the top of the tree, with a slash at its end; there empty
};

// A file whose contents are under way.
struct BegunFile {
  std::shared_ptr<const Folder> folder;
  std::string name;
  struct stat info;
  std::weak_ptr<CopiedFile> copy;
};

class Copier {
 public:
  Copier(const CopyOptions& options, const Descriptor& target)
      : options_(options), target_(target) {}

  Status CopyFolder(const std::shared_ptr<const Folder>& folder, const std::string& without) {
    DROVER_ASSIGN_OR_RETURN(std::vector<std::string> names, NamesIn(folder->from, folder->path));
    if (options_.reverse) std::ranges::reverse(names);
    for (const std::string& name : names) {
      if (name == without || MatchesAny(options_.omitted, folder->inside + name)) continue;
      DROVER_RETURN_IF_ERROR(options_.go_on());
      const Status copied = CopyEntry(folder, name);
      if (!options_.may_change || copied.code() != StatusCode::kNotFound)
        DROVER_RETURN_IF_ERROR(copied);
    }
    return OkStatus();
  }

  // Blocks until all contents are written and every file has its attributes.
  Status Drain() {
    DROVER_RETURN_IF_ERROR(line_.Drain());
    return FinishFiles();
  }

  StatusOr<TreeSum> Finish() {
    sum_.bytes = sink_.bytes;
    DROVER_ASSIGN_OR_RETURN(sum_.sha256, line_.Finish());
    return sum_;
  }

 private:
  Status CopyEntry(const std::shared_ptr<const Folder>& folder, const std::string& name) {
    const Entry entry{folder->from, folder->to, name, folder->path + "/" + name};
    const std::string inside = folder->inside + name;
    DROVER_RETURN_IF_ERROR(line_.Add({.text = inside + '\0'}));
    struct stat info {};
    if (::fstatat(folder->from.get(), name.c_str(), &info, AT_SYMLINK_NOFOLLOW) != 0) {
      return FileFailure(entry.path, "inspected");
    }
    if (options_.handler) {
      DROVER_ASSIGN_OR_RETURN(const bool handled, options_.handler(entry, inside, &info));
      if (handled) return OkStatus();
    }
    if (!S_ISREG(info.st_mode)) return CopyOther(entry, info, inside);
    DROVER_ASSIGN_OR_RETURN(const auto copy, CopyFile(entry, info, inside));
    begun_.push_back({folder, name, info, copy});
    return FinishFiles();
  }

  // Gives those that the line has let go of their attributes: a write would change their times.
  Status FinishFiles() {
    for (auto file = begun_.begin(); file != begun_.end();) {
      if (!file->copy.expired()) {
        ++file;
        continue;
      }
      const Folder& in = *file->folder;
      DROVER_RETURN_IF_ERROR(
          CopyAttributes({in.from, in.to, file->name, in.path + "/" + file->name}, file->info));
      file = begun_.erase(file);
    }
    return OkStatus();
  }

  // What is no file. `inside` is the entry's path in the tree.
  Status CopyOther(const Entry& entry, const struct stat& info, const std::string& inside) {
    if (S_ISDIR(info.st_mode)) {
      const auto folder = std::make_shared<Folder>();
      folder->path = entry.path;
      folder->inside = inside + "/";
      DROVER_ASSIGN_OR_RETURN(folder->from, OpenFolderIn(entry.from, entry.name, entry.path));
      DROVER_ASSIGN_OR_RETURN(folder->to,
                              MakeFolderIn(entry.to, entry.name, "The copy of " + entry.path));
      DROVER_RETURN_IF_ERROR(CopyFolder(folder, ""));
    } else if (S_ISLNK(info.st_mode)) {
      DROVER_RETURN_IF_ERROR(CopyLink(entry));
    } else if (::mknodat(entry.to.get(), entry.name.c_str(), info.st_mode, info.st_rdev) != 0) {
      return FileFailure("The copy of " + entry.path, "created");
    }
    return CopyAttributes(entry, info);
  }

  Status CopyLink(const Entry& entry) {
    std::string leads_to(PATH_MAX, '\0');
    const ssize_t size =
        ::readlinkat(entry.from.get(), entry.name.c_str(), leads_to.data(), leads_to.size());
    if (size < 0) return FileFailure(entry.path, "read");
    leads_to.resize(static_cast<size_t>(size));
    if (::symlinkat(leads_to.c_str(), entry.to.get(), entry.name.c_str()) != 0) {
      return FileFailure("The copy of " + entry.path, "created");
    }
    return line_.Add({.text = leads_to + '\0'});
  }

  // The copy that its contents are on their way to; null where it has them already.
  StatusOr<std::shared_ptr<CopiedFile>> CopyFile(const Entry& entry, const struct stat& seen,
                                                 const std::string& inside) {
    // Without waiting where somebody put a pipe in its place.
    const Descriptor from(::openat(entry.from.get(), entry.name.c_str(),
                                   O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
    struct stat info {};
    if (!from.open() || ::fstat(from.get(), &info) != 0) return FileFailure(entry.path, "read");
    const bool is_same = info.st_ino == seen.st_ino && info.st_dev == seen.st_dev;
    if (!is_same && !(options_.may_change && S_ISREG(info.st_mode))) return Changed(entry.path);
    ++sum_.files;
    const auto [first, is_new] = names_.try_emplace({seen.st_dev, seen.st_ino}, inside);
    if (!is_new) {
      if (::linkat(target_.get(), first->second.c_str(), entry.to.get(), entry.name.c_str(), 0) !=
          0) {
        return FileFailure("The copy of " + entry.path, "created");
      }
      DROVER_RETURN_IF_ERROR(CopyContents(from, info, entry.path, nullptr, &sink_));
      return std::shared_ptr<CopiedFile>();
    }
    if (seen.st_nlink == 1) names_.erase(first);
    const auto to = std::make_shared<CopiedFile>();
    to->source = entry.path;
    to->file = Descriptor(::openat(entry.to.get(), entry.name.c_str(),
                                   O_RDWR | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600));
    if (!to->file.open()) return FileFailure("The copy of " + entry.path, "created");
    DROVER_RETURN_IF_ERROR(CopyContents(from, info, entry.path, to, &sink_));
    return to;
  }

  const CopyOptions& options_;
  const Descriptor& target_;
  // Of files with several names: the first one in the target.
  std::map<std::pair<dev_t, ino_t>, std::string> names_;
  std::list<BegunFile> begun_;
  PieceLine line_;
  ByteSink sink_{options_, line_};
  TreeSum sum_;
};

}  // namespace

StatusOr<TreeSum> CopyTree(const std::string& source, const std::string& target,
                           const CopyOptions& options) {
  const auto look = [&] {
    return options.may_change ? TreeLook() : LookAtTree(source, options.handler == nullptr);
  };
  DROVER_ASSIGN_OR_RETURN(const TreeLook before, look());
  const auto top = std::make_shared<Folder>();
  top->path = source;
  DROVER_ASSIGN_OR_RETURN(top->from, OpenFolder(source));
  DROVER_ASSIGN_OR_RETURN(top->to, OpenFolder(target));
  Copier copier(options, top->to);
  Status copied = copier.CopyFolder(top, kKeptFolder);
  if (copied.ok()) copied = copier.Drain();
  if (copied.code() == StatusCode::kNotFound) return Changed(source);
  DROVER_RETURN_IF_ERROR(copied);
  struct stat info {};
  if (::fstat(top->from.get(), &info) != 0) return FileFailure(source, "inspected");
  const Entry self{top->from, top->to, ".", source};
  if (options.handler) DROVER_RETURN_IF_ERROR(options.handler(self, "", &info).status());
  DROVER_RETURN_IF_ERROR(CopyAttributes(self, info));
  DROVER_ASSIGN_OR_RETURN(const TreeSum sum, copier.Finish());
  DROVER_ASSIGN_OR_RETURN(const TreeLook after, look());
  if (after.state != before.state) return Changed(source);
  return sum;
}

}  // namespace drover::agent
