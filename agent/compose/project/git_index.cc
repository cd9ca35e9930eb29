#include "agent/compose/project/git_index.h"

#include <string>

#include "common/base/files.h"

namespace drover::agent {
namespace {

// Empty unless it is a regular file of a plausible size.
std::string ReadGitFile(const std::filesystem::path& file) {
  constexpr uintmax_t kLargestIndex = uintmax_t{16} << 20;
  std::error_code error;
  return std::filesystem::file_size(file, error) > kLargestIndex ? "" : ReadFile(file).value_or("");
}

}  // namespace

bool IsTrackedByGit(const std::filesystem::path& file) {
  for (std::filesystem::path top = file; top.has_relative_path();) {
    top = top.parent_path();
    std::filesystem::path git = top / ".git";
    std::error_code error;
    if (!std::filesystem::exists(git, error)) continue;
    const std::string prefix = "gitdir: ";  // of a worktree or submodule
    if (const std::string link = ReadGitFile(git); link.starts_with(prefix))
      git = top / link.substr(prefix.size(), link.find('\n') - prefix.size());
    // An entry ends with the length of its path, the path and a zero byte.
    const std::string name = file.lexically_relative(top);
    return ReadGitFile(git / "index").find(static_cast<char>(name.size()) + name + '\0') !=
           std::string::npos;
  }
  return false;
}

}  // namespace drover::agent
