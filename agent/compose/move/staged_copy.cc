#include "agent/compose/move/staged_copy.h"

#include <sys/stat.h>
#include <unistd.h>
#include <cstdio>
#include <filesystem>
#include <vector>

#include "agent/volumes/descriptor.h"
#include "agent/volumes/tree.h"
#include "common/base/files.h"

namespace drover::agent {
namespace {

StatusOr<std::vector<std::string>> CopiedNames(const std::string& directory) {
  DROVER_ASSIGN_OR_RETURN(const Descriptor open, OpenFolder(directory));
  DROVER_ASSIGN_OR_RETURN(std::vector<std::string> names, NamesIn(open, directory));
  for (const char* name : {"lost+found", ".gitkeep", ".gitignore", kMoveDirectory, kKeptFolder})
    std::erase(names, name);
  return names;
}

Status RemoveCopied(const std::filesystem::path& path) {
  std::error_code error;
  std::filesystem::remove_all(path, error);
  return error ? Internal(path.string() + " cannot be removed: " + error.message()) : OkStatus();
}

Status RemoveCopiedIn(const std::filesystem::path& directory) {
  DROVER_ASSIGN_OR_RETURN(const auto names, CopiedNames(directory));
  for (const std::string& name : names) DROVER_RETURN_IF_ERROR(RemoveCopied(directory / name));
  return OkStatus();
}

Status CopyOwnerAndMode(const std::string& from, const std::string& to) {
  struct stat info {};
  if (::stat(from.c_str(), &info) != 0 || ::chown(to.c_str(), info.st_uid, info.st_gid) != 0 ||
      ::chmod(to.c_str(), info.st_mode & ALLPERMS) != 0)
    return FileFailure(to, "given its owner");
  return OkStatus();
}

}  // namespace

StagedCopy::StagedCopy(std::string directory, const ContainerDetail& source)
    : directory_(std::move(directory)),
      container_(source.id),
      run_(std::to_string(ToUnixMillis(source.started_at))) {}

std::string StagedCopy::Record(const std::string& name) const {
  return directory_ + "/" + kMoveDirectory + "/" + name;
}

bool StagedCopy::IsOwn() const { return ReadFile(Record("container")).value_or("") == container_; }

bool StagedCopy::IsFree() const {
  if (IsFile(Record("container"))) return IsOwn();
  const auto names = CopiedNames(directory_);
  return names.ok() ? names->empty() : names.status().code() == StatusCode::kNotFound;
}

bool StagedCopy::IsCurrent() const {
  return IsOwn() && ReadFile(Record("verified")).value_or("") == run_;
}

Status StagedCopy::Begin() const {
  if (!IsFree()) return FailedPrecondition(directory_ + " is not empty");
  const std::string staging = directory_ + "/" + kMoveStaging;
  DROVER_RETURN_IF_ERROR(RemoveCopied(staging));
  std::error_code error;
  std::filesystem::create_directories(staging, error);
  if (error) return Internal(staging + " cannot be created: " + error.message());
  // A rootless Engine writes as the owner of the volume.
  for (const std::string& path : {Record(""), staging})
    DROVER_RETURN_IF_ERROR(CopyOwnerAndMode(directory_, path));
  return WriteFileAtomically(Record("container"), container_);
}

Status StagedCopy::Commit(const std::string& name) const {
  const std::filesystem::path top = directory_;
  const std::filesystem::path copy = top / kMoveStaging / name;
  DROVER_ASSIGN_OR_RETURN(const auto entries, CopiedNames(copy));
  DROVER_RETURN_IF_ERROR(RemoveCopiedIn(top));
  DROVER_RETURN_IF_ERROR(CopyOwnerAndMode(copy, top));
  for (const std::string& entry : entries) {
    if (std::rename((copy / entry).c_str(), (top / entry).c_str()) != 0)
      return FileFailure(copy / entry, "moved");
  }
  DROVER_ASSIGN_OR_RETURN(const Descriptor open, OpenFolder(top));
  DROVER_RETURN_IF_ERROR(SyncDisk(open, top));
  return WriteFileAtomically(Record("verified"), run_);
}

void StagedCopy::Discard(bool all) const {
  if (!IsOwn()) return;
  RemoveCopied(directory_ + "/" + kMoveStaging).IgnoreError();
  if (all && RemoveCopied(Record("verified")).ok() && RemoveCopiedIn(directory_).ok()) Release();
}

void StagedCopy::Release() const { RemoveCopied(directory_ + "/" + kMoveDirectory).IgnoreError(); }

}  // namespace drover::agent
