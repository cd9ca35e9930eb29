#include "agent/compose/project/cli_credentials.h"

#include <cstdlib>
#include <nlohmann/json.hpp>

#include "common/base/files.h"

namespace drover::agent {
namespace {

using nlohmann::json;

std::string CliConfigPath() {
  if (const char* folder = std::getenv("DOCKER_CONFIG"); folder != nullptr && *folder != '\0') {
    return std::string(folder) + "/config.json";
  }
  const char* home = std::getenv("HOME");
  return std::string(home != nullptr && *home != '\0' ? home : "/root") + "/.docker/config.json";
}

}  // namespace

bool CliHasCredentials(const std::string& registry) {
  const StatusOr<std::string> text = ReadFile(CliConfigPath(), 1024 * 1024);
  if (!text.ok()) return text.status().code() != StatusCode::kNotFound;
  try {
    const json config = json::parse(*text);
    if (!config.value("credsStore", std::string()).empty()) return true;
    if (config.value("credHelpers", json::object()).contains(registry)) return true;
    const json entries = config.value("auths", json::object());
    for (const auto& [name, entry] : entries.items()) {
      const bool is_hub = registry == "docker.io" && name.find("docker.io") != std::string::npos;
      if (is_hub || name.find(registry) != std::string::npos) return true;
    }
    return false;
  } catch (const json::exception&) {
    return true;  // the CLI says what is wrong with it
  }
}

}  // namespace drover::agent
