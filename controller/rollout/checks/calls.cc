#include "controller/rollout/checks/calls.h"

#include <algorithm>
#include <sstream>

#include "common/base/printed_requests.h"
#include "common/base/quoting.h"
#include "common/base/words.h"
#include "controller/model/agent_endpoint.h"

namespace drover::rollout {
namespace {

std::string Object(const SettingValues& settings) {
  std::string text;
  for (const auto& [name, value] : settings) {
    text += (text.empty() ? "" : ", ") + JsonString(name) + ": " +
            (value ? JsonString(*value) : "null");
  }
  return "{" + text + "}";
}

std::optional<AgentEndpoint> FirstAgentEndpoint(const ClusterSpec& spec) {
  return spec.endpoints.empty() ? std::nullopt : AgentEndpoint::Parse(spec.endpoints[0]);
}

// It needs neither Compose nor the project's directory, files and variables.
std::string CurlInContainer(const ClusterSpec& spec, const World& world, const AgentEndpoint& at,
                            const std::string& request) {
  std::string method, path, body;
  std::istringstream words(request);
  std::getline(words >> method >> path >> std::ws, body);
  if (path.starts_with('/')) path.erase(0, 1);
  const ServiceView* service = world.Service(at.host, at.project, at.service);
  const std::string container =
      service != nullptr && service->container
          ? ShellWord(service->container->name)
          : "$(docker ps -q -f label=com.docker.compose.project=" + ShellWord(at.project) +
                " -f label=com.docker.compose.service=" + ShellWord(at.service) + ")";
  // curl asks for the password on the terminal.
  const bool signs_in = !spec.auth.username.empty();
  return std::string("docker exec ") + (signs_in ? "-it " : "") + container + " curl -sS " +
         (at.scheme == "https" ? "-k " : "") +
         (signs_in ? "-u " + ShellWord(spec.auth.username) + " " : "") + "-X " + method + " " +
         ShellWord(at.scheme + "://localhost:" + std::to_string(at.port) + "/" + path) +
         (body.empty() ? "" : " -H 'Content-Type: application/json' -d '" + body + "'");
}

}  // namespace

std::string PutClusterSettings(const std::string& kind, const SettingValues& settings) {
  return "PUT _cluster/settings {" + JsonString(kind) + ": " + Object(settings) + "}";
}

std::string PutIndexSettings(const std::vector<std::string>& indices,
                             const SettingValues& settings) {
  return "PUT " + Joined(indices, ",", UrlWord) + "/_settings " + Object(settings);
}

std::string PutRepository(const std::string& name, const std::string& type,
                          const SettingValues& settings) {
  return "PUT _snapshot/" + UrlWord(name) + " {\"type\": " + JsonString(type) +
         ", \"settings\": " + Object(settings) + "}";
}

std::string CancelCopy(const std::string& index, int shard, const std::string& node) {
  return "POST _cluster/reroute {\"commands\": [{\"cancel\": {\"index\": " + JsonString(index) +
         ", \"shard\": " + std::to_string(shard) + ", \"node\": " + JsonString(node) + "}}]}";
}

std::string HowToSend(const ClusterSpec& spec, const World& world, const std::string& text) {
  const auto at = FirstAgentEndpoint(spec);
  std::vector<std::string> commands;
  for (size_t i = 0; at && i < text.size(); ++i) {
    const std::string request =
        text.substr(i, printed::RequestLength(std::string_view(text).substr(i)));
    // Without a body, PUT only names an API.
    if (request.starts_with("POST") || request.starts_with("DELETE") || request.ends_with('}'))
      commands.push_back(CurlInContainer(spec, world, *at, request));
    i += request.size();
  }
  if (commands.empty()) return "";
  // No script, because the requests may be alternatives.
  return "without a published port, run on " + at->host + ": " +
         Joined(commands, "; for the next request: ");
}

std::string ScriptToSend(const ClusterSpec& spec, const World& world, const std::string& purpose,
                         const std::vector<std::string>& requests) {
  const auto at = FirstAgentEndpoint(spec);
  if (!at) return "";
  std::vector<std::string> commands = requests;
  for (std::string& command : commands) command = CurlInContainer(spec, world, *at, command);
  return "; to " + purpose + ", run the following on " + at->host + "\n\n" +
         Joined(commands, " &&\n");
}

void AddToRemedy(const std::string& text, std::string* remedy) {
  remedy->insert(std::min(remedy->find("\n\n"), remedy->size()), text);
}

std::string ComposeCommand(const HostView* host) {
  // Agents list the plugin first.
  const bool standalone = host != nullptr && !host->compose_versions.empty() &&
                          host->compose_versions.front().starts_with("docker-compose");
  return standalone ? "docker-compose" : "docker compose";
}

}  // namespace drover::rollout
