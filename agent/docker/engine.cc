#include "agent/docker/engine.h"

#include <cstdlib>
#include <filesystem>

namespace drover::agent {

std::string CleanPath(const std::string& path) {
  std::string clean = std::filesystem::path(path).lexically_normal().string();
  if (clean.size() > 1 && clean.back() == '/') clean.pop_back();
  return clean;
}

bool IsAnonymousVolume(const ContainerMount& mount) {
  return mount.type == "volume" && mount.name.size() == 64 &&
         mount.name.find_first_not_of("0123456789abcdef") == std::string::npos;
}

StatusOr<std::string> EngineSocketPath() {
  const char* host = std::getenv("DOCKER_HOST");
  const std::string text = host == nullptr ? "" : host;
  if (text.empty()) return std::string("/var/run/docker.sock");
  if (text.rfind("unix://", 0) != 0 || text.size() <= 7) {
    return InvalidArgument(
        "DOCKER_HOST is \"" + text +
        "\", but the agent supports only a local Unix socket: set it to unix:///path or unset it");
  }
  return text.substr(7);
}

}  // namespace drover::agent
