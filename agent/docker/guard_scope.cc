#include "agent/docker/guard_scope.h"

#include <algorithm>
#include <map>

#include "agent/docker/engine_guard.h"
#include "agent/docker/engine_json.h"

namespace drover::agent {
namespace {

constexpr char kCreatePath[] = "/containers/create";

bool ChangesEndpoint(const std::string& path) {
  return path.starts_with("/networks/") &&
         (path.ends_with("/connect") || path.ends_with("/disconnect"));
}

bool InScope(const std::map<std::string, std::string>& labels, const GuardRules& rules) {
  return std::ranges::includes(labels, rules.labels);
}

Status OutOfScope(const std::string& attempt) {
  return FailedPrecondition("Compose tried to " + attempt +
                            ", which Drover blocked; check the Compose file and .env for settings "
                            "that affect more than this service");
}

Status CheckCreation(const std::string& body, const GuardRules& rules) {
  const auto labels = ParseRequestedLabels(body);
  if (!labels.ok() || !InScope(*labels, rules)) {
    return OutOfScope("create a container of another service");
  }
  if (body.find(rules.socket_path) == std::string::npos) return OkStatus();
  return FailedPrecondition(
      "the service uses DOCKER_HOST, which Drover sets for Compose; write the value in the Compose "
      "file, or rename the variable");
}

}  // namespace

bool ScopeNeedsBody(const HttpRequest& request) {
  const std::string path = ApiPath(request.target);
  return path == kCreatePath || ChangesEndpoint(path);
}

Status CheckScope(const HttpRequest& request, const GuardRules& rules, const std::string& stand_in,
                  Engine* engine) {
  if (request.method == "GET" || request.method == "HEAD") return OkStatus();
  const std::string path = ApiPath(request.target);
  if (path == kCreatePath) return CheckCreation(request.json, rules);
  const GuardedCall call = ReadGuardedCall(request.method, request.target);
  const std::string named =
      ChangesEndpoint(path) ? ParseConnected(request.json).value_or("") : call.container;
  if (named.empty()) {
    // An exec instance is created by a request that names its container.
    const bool known = call.kind != GuardedCall::Kind::kOther || path == "/volumes/create" ||
                       path == "/networks/create" || path.starts_with("/exec/");
    return known ? OkStatus() : OutOfScope("send " + request.method + " " + path);
  }
  if (named == stand_in) return OkStatus();
  DROVER_ASSIGN_OR_RETURN(const ContainerDetail container, engine->InspectContainer(named));
  if (InScope(container.labels, rules)) return OkStatus();
  const std::string action =
      request.method == "DELETE" ? "remove" : path.substr(path.rfind('/') + 1);
  return OutOfScope(action + " the container " + container.name + " of another service");
}

}  // namespace drover::agent
