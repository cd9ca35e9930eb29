#include "controller/opensearch/security_check.h"

#include <nlohmann/json.hpp>

#include "controller/opensearch/inspect.h"
#include "controller/opensearch/json_access.h"

namespace drover::opensearch {
namespace {

constexpr char kPath[] = "/_plugins/_security/api/_upgrade_check";

// "roles: add a, b; mappings: modify c".
std::string DescribeActions(const nlohmann::json& actions) {
  std::string text;
  if (!actions.is_object()) return text;
  for (const auto& [section, changes] : actions.items()) {
    text += (text.empty() ? "" : "; ") + section + ":";
    if (!changes.is_object()) continue;
    for (const auto& [verb, names] : changes.items()) {
      std::string listed;
      for (const std::string& name : Texts(names)) listed += (listed.empty() ? " " : ", ") + name;
      text += " " + verb + listed;
    }
  }
  return text;
}

}  // namespace

std::string DescribeUpgradeCheck(const RestAnswer& answer) {
  // Without the plugin the path is no handler's: 400 or 404, and 405 where an index pattern takes
  // it.
  if (answer.status == 400 || answer.status == 404 || answer.status == 405) return "";
  const std::string ask = std::string("GET ") + kPath;
  if (answer.status >= 400) {
    return ask + " returned " + std::to_string(answer.status) +
           ": send it as a user with security admin permissions";
  }
  const nlohmann::json json = ParseJson(answer.body);
  if (!json.is_object()) return "";
  if (!Truth(At(json, {"upgradeAvailable"})))
    return "its configuration is up to date for the new version";
  return "the new version changes its default configuration (" +
         DescribeActions(At(json, {"upgradeActions"})) +
         "): apply the changes with POST /_plugins/_security/api/_upgrade_perform";
}

StatusOr<std::string> CheckSecurityUpgrade(RestClient& client) {
  const StatusOr<RestAnswer> answer = client.Call({.path = kPath});
  if (answer.status().code() == StatusCode::kPermissionDenied) {
    return DescribeUpgradeCheck({403, "", ""});
  }
  if (!answer.ok()) return answer.status();
  return DescribeUpgradeCheck(*answer);
}

Status ReloadSecurity(RestClient& client) {
  if (client.spec().tls.client_certificate.empty() || IsAdmin(client) == false) return OkStatus();
  for (const RestRequest& request : {RestRequest{"DELETE", "/_plugins/_security/api/cache"},
                                     RestRequest{"GET", "/_plugins/_security/health"}}) {
    DROVER_ASSIGN_OR_RETURN(const RestAnswer answer, client.Call(request));
    if (answer.status < 400) continue;
    const Status failure = FailureStatus(request, answer);
    return answer.status < 500 ? failure : Unavailable(Message(failure));
  }
  return OkStatus();
}

}  // namespace drover::opensearch
