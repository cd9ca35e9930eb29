#include "agent/docker/create_container.h"

#include <filesystem>

#include "agent/docker/create_request.h"
#include "agent/docker/engine_json.h"

namespace drover::agent {
namespace {

constexpr Millis kCreateTimeout{60'000};

std::string ArchiveTarget(const std::string& id, const std::string& path) {
  return "/containers/" + Escaped(id) + "/archive?path=" + Escaped(path);
}

}  // namespace

StatusOr<std::string> PostContainer(EngineApi* api, const std::string& name,
                                    const std::string& request) {
  const CallLimits limits = Within(kCreateTimeout);
  DROVER_ASSIGN_OR_RETURN(
      auto created, api->Open("POST", "/containers/create?name=" + Escaped(name), limits, request));
  DROVER_ASSIGN_OR_RETURN(const std::string text, ReadAll(*created, limits));
  return ParseCreated(text);
}

StatusOr<std::string> CreateConnected(EngineApi* api, const std::string& name,
                                      const std::string& request) {
  DROVER_ASSIGN_OR_RETURN(const SplitRequest split, SplitNetworks(request));
  DROVER_ASSIGN_OR_RETURN(std::string id, PostContainer(api, name, split.create));
  for (const auto& [network, endpoint] : split.endpoints) {
    std::string body = R"({"Container":")";
    body.append(id).append(R"(","EndpointConfig":)").append(endpoint).append("}");
    const std::string target = "/networks/" + Escaped(network) + "/connect";
    DROVER_RETURN_IF_ERROR(api->Open("POST", target, Within(kCreateTimeout), body).status());
  }
  return id;
}

Status CopyBetweenContainers(EngineApi* api, const std::string& from_id, const std::string& path,
                             const std::string& to_id) {
  const CallLimits limits = Within(kCreateTimeout);
  DROVER_ASSIGN_OR_RETURN(auto exchange, api->Open("GET", ArchiveTarget(from_id, path), limits));
  DROVER_ASSIGN_OR_RETURN(const std::string archive, ReadAll(*exchange, limits));
  const std::string directory = std::filesystem::path(path).parent_path();
  return api->Open("PUT", ArchiveTarget(to_id, directory), limits, archive).status();
}

}  // namespace drover::agent
