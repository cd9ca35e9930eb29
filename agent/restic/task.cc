#include "agent/restic/task.h"

#include <sys/stat.h>
#include <unistd.h>

#include <iostream>

#include "agent/volumes/descriptor.h"

namespace drover::agent::restic {

void Emit(const std::string& kind, const nlohmann::json& value) {
  std::cout << nlohmann::json::object({{kind, value}})
                   .dump(-1, ' ', false, nlohmann::json::error_handler_t::replace)
            << "\n"
            << std::flush;
}

Status CopyOwned(const fs::path& from, const fs::path& to) {
  struct stat info {};
  if (::lstat(from.c_str(), &info) != 0) return FileFailure(from, "read");
  fs::create_directories(to.parent_path());
  const bool is_directory = S_ISDIR(info.st_mode);
  const fs::path written = is_directory ? to.string() : to.string() + ".drover-new";
  if (is_directory) {
    fs::create_directory(to);
    fs::permissions(to, fs::status(from).permissions());
  } else {
    fs::remove(written);
    fs::copy(from, written, fs::copy_options::copy_symlinks);
  }
  if (::lchown(written.c_str(), info.st_uid, info.st_gid) != 0)
    return FileFailure(to, "given its owner");
  if (!is_directory) fs::rename(written, to);
  return OkStatus();
}

}  // namespace drover::agent::restic
