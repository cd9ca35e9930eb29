#include "controller/rollout/checks/calls.h"

#include "common/base/quoting.h"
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

}  // namespace

std::string PutClusterSettings(const std::string& kind, const SettingValues& settings) {
  return "PUT _cluster/settings {" + JsonString(kind) + ": " + Object(settings) + "}";
}

std::string PutIndexSettings(const std::vector<std::string>& indices,
                             const SettingValues& settings) {
  std::string names;
  for (const std::string& index : indices) names += (names.empty() ? "" : ",") + UrlWord(index);
  return "PUT " + names + "/_settings " + Object(settings);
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

std::string HowToSend(const ClusterSpec& spec) {
  const auto at = spec.endpoints.empty() ? std::nullopt : AgentEndpoint::Parse(spec.endpoints[0]);
  if (!at) return "";
  return "to send a request without a published port, run in project " + at->project + " on " +
         at->host + ": docker compose exec " + at->service + " curl " +
         (at->scheme == "https" ? "-k " : "") + (spec.HasCredentials() ? "-u USER " : "") +
         "-X METHOD " + at->scheme + "://localhost:" + std::to_string(at->port) +
         "/PATH -H 'Content-Type: application/json' -d 'BODY'";
}

bool ContainsRequest(const std::string& text) {
  for (const char* method : {"PUT ", "POST ", "DELETE "}) {
    if (text.find(method) != std::string::npos) return true;
  }
  return false;
}

}  // namespace drover::rollout
