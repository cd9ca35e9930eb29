#include "agent/compose/containers/edited_config.h"

#include <filesystem>

#include "agent/compose/project/outcome.h"

namespace drover::agent {

std::vector<std::string> EditedConfigFiles(const std::vector<ContainerMount>& mounts, Time since) {
  namespace fs = std::filesystem;
  constexpr size_t kMostNamed = 5;
  std::vector<std::string> edited;
  const auto add = [&](const fs::path& file) {
    std::error_code ignored;
    // OpenSearch itself writes the keystore at a start.
    if (edited.size() < kMostNamed && file.extension() != ".keystore" &&
        fs::is_regular_file(file, ignored) &&
        std::chrono::file_clock::to_sys(fs::last_write_time(file, ignored)) > since)
      edited.push_back(ValidUtf8(file.string()));
  };
  for (const ContainerMount& mount : mounts) {
    const std::string path = mount.destination + "/";
    if (path.find("/config/") == std::string::npos && !path.ends_with("/opensearch.yml/")) continue;
    add(mount.source);
    std::error_code error;
    for (fs::recursive_directory_iterator it(mount.source, error), end; !error && it != end;
         it.increment(error))
      add(it->path());
  }
  return edited;
}

}  // namespace drover::agent
