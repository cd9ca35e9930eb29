#include "agent/compose/project/cli_credentials.h"

#include <re2/re2.h>

#include <cstdlib>
#include <nlohmann/json.hpp>

#include "agent/compose/project/compose_environment.h"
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

// The CLI's keys are host names or URLs.
std::string HostOfKey(std::string key) {
  RE2::Replace(&key, "^https?://", "");
  return key.substr(0, key.find('/'));
}

StatusOr<RegistryLogin> AskCredentialHelper(const std::string& helper, const std::string& key,
                                            CommandRunner& runner, SteadyTime deadline) {
  const std::string program = "docker-credential-" + helper;
  if (helper.find('/') != std::string::npos) return InvalidArgument(program + " is not a helper");
  const Variables::Environment environment = InheritedEnvironment();
  Command command;
  command.argv = {program, "get"};
  command.environment.assign(environment.begin(), environment.end());
  command.clean_environment = true;
  command.input = key;
  RunOptions options;
  options.deadline = deadline;
  const StatusOr<CommandResult> result = runner.Run(command, options);
  if (!result.ok()) return FailedPrecondition(Message(result.status()));
  // The protocol's answer for a registry without a login. Other output may hold secrets.
  if (result->out.starts_with("credentials not found")) return RegistryLogin();
  if (!result->ok()) return FailedPrecondition(program + " get failed for " + key);
  const json stored = json::parse(result->out);
  const std::string user = stored.value("Username", ""), secret = stored.value("Secret", "");
  if (user == "<token>" || secret.empty()) return RegistryLogin{.identity_token = secret};
  return RegistryLogin{.authorization = BasicAuthorization(user, secret)};
}

}  // namespace

StatusOr<RegistryLogin> ReadCliLogin(const std::string& registry, CommandRunner& runner,
                                     SteadyTime deadline) {
  const StatusOr<std::string> text = ReadFile(CliConfigPath(), 1024 * 1024);
  if (text.status().code() == StatusCode::kNotFound) return RegistryLogin();
  DROVER_RETURN_IF_ERROR(text.status());
  const std::string key = registry == kDockerHubHost ? "https://index.docker.io/v1/" : registry;
  try {
    const json config = json::parse(*text);
    const std::string helper =
        config.value("credHelpers", json::object()).value(key, config.value("credsStore", ""));
    if (!helper.empty()) return AskCredentialHelper(helper, key, runner, deadline);
    const json entries = config.value("auths", json::object());
    for (const auto& [name, entry] : entries.items()) {
      if (HostOfKey(name) != HostOfKey(key)) continue;
      const std::string encoded = entry.value("auth", "");
      return RegistryLogin{encoded.empty() ? "" : "Basic " + encoded,
                           entry.value("identitytoken", "")};
    }
    return RegistryLogin();
  } catch (const json::exception&) {
    // The exception quotes the text.
    return FailedPrecondition("the login for " + registry + " in " + CliConfigPath() +
                              " or its credential helper is not valid JSON; run docker login");
  }
}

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
