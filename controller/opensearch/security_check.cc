#include "controller/opensearch/security_check.h"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <set>
#include "common/base/words.h"
#include "controller/model/agent_endpoint.h"
#include "controller/opensearch/http/refused_logins.h"
#include "controller/opensearch/inspect.h"
#include "controller/opensearch/parse/json_access.h"

namespace drover::opensearch {
namespace {

constexpr char kPath[] = "/_plugins/_security/api/_upgrade_check";

// "24 roles". A major version changes too many to name them.
std::string DescribeActions(const nlohmann::json& actions) {
  std::vector<std::string> parts;
  if (!actions.is_object()) return "";
  for (const auto& [section, changes] : actions.items()) {
    std::set<std::string> changed;
    for (const nlohmann::json& names : changes) {
      for (const std::string& name : Texts(names)) changed.insert(name);
    }
    const bool is_one_role = section == "roles" && changed.size() == 1;
    parts.push_back(std::to_string(changed.size()) + " " + (is_one_role ? "role" : section));
  }
  return Joined(parts, ", ");
}

Status JudgeSecurityAnswer(const RestRequest& request, const RestAnswer& answer) {
  if (answer.status < 400) return OkStatus();
  if (answer.status < 500) return FailureStatus(request, answer);
  // The answer's text is that of a Java exception.
  return Unavailable(
      "the Security plugin is not initialized yet at " + answer.endpoint +
      ", so users cannot log in. This normally ends by itself; only if it lasts for more than two "
      "minutes, restart each node with docker restart");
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
         DescribeActions(At(json, {"upgradeActions"})) + "): list the changes with " + ask +
         ", and apply them with POST /_plugins/_security/api/_upgrade_perform";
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
  if (!IsAdmin(client).value_or(!client.spec().tls.client_certificate.empty())) return OkStatus();
  const RestRequest reload{.method = "DELETE", .path = "/_plugins/_security/api/cache"};
  DROVER_ASSIGN_OR_RETURN(const RestAnswer reloaded, client.Call(reload));
  DROVER_RETURN_IF_ERROR(JudgeSecurityAnswer(reload, reloaded));
  RetryPassword(client.spec().auth.password_file);  // the restored users may have it
  // Each node answers for itself, so its 503 must not be treated as an unreachable endpoint.
  const RestRequest health{.path = "/_plugins/_security/health", .repeatable = false};
  const std::vector<std::string>& urls = client.spec().endpoints;
  const bool is_closed = std::ranges::any_of(urls, rollout::IsClosedEndpoint);
  std::vector<std::string> errors;
  for (size_t endpoint = 0; endpoint < urls.size(); ++endpoint) {
    if (is_closed && !rollout::IsClosedEndpoint(urls[endpoint])) continue;
    const StatusOr<RestAnswer> answer = client.CallAt(endpoint, health);
    if (answer.ok()) DROVER_RETURN_IF_ERROR(JudgeSecurityAnswer(health, *answer));
    if (!answer.ok()) errors.push_back(Message(answer.status()));
  }
  if (errors.empty()) return OkStatus();
  // Waiting would not help if the endpoint is that of a node which was removed.
  return FailedPrecondition("whether users can log in at every endpoint was not checked: " +
                            Joined(errors, "; "));
}

}  // namespace drover::opensearch
