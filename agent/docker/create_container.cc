#include "agent/docker/create_container.h"

#include "agent/docker/create_request.h"
#include "agent/docker/engine_json.h"
#include "agent/docker/tar_names.h"

namespace drover::agent {
namespace {

constexpr Millis kCreateTimeout{60'000};

std::string ArchiveTarget(const std::string& id, const std::string& path) {
  return "/containers/" + UrlWord(id) + "/archive?path=" + UrlWord(path);
}

Status CompleteContainer(EngineApi* api, const std::string& id, const SplitRequest& split,
                         const std::vector<InlineFile>& files) {
  for (const auto& [network, endpoint] : split.endpoints) {
    std::string body = R"({"Container":")";
    body.append(id).append(R"(","EndpointConfig":)").append(endpoint).append("}");
    const std::string target = "/networks/" + UrlWord(network) + "/connect";
    DROVER_RETURN_IF_ERROR(
        api->Open("POST", target, Within(kCreateTimeout), body, ApiVersion::kOwn).status());
  }
  for (const InlineFile& file : files) DROVER_RETURN_IF_ERROR(UploadFile(api, id, file));
  return OkStatus();
}

}  // namespace

StatusOr<std::string> PostContainer(EngineApi* api, const std::string& name,
                                    const std::string& request) {
  const CallLimits limits = Within(kCreateTimeout);
  DROVER_ASSIGN_OR_RETURN(
      auto created, api->Open("POST", "/containers/create?name=" + UrlWord(name), limits, request,
                              ApiVersion::kOwn));
  DROVER_ASSIGN_OR_RETURN(const std::string text, ReadAll(*created, limits));
  return ParseCreated(text);
}

StatusOr<std::string> CreateConnected(EngineApi* api, const std::string& name,
                                      const std::string& request,
                                      const std::vector<InlineFile>& files) {
  DROVER_ASSIGN_OR_RETURN(const EngineInfo info, api->Info());
  DROVER_ASSIGN_OR_RETURN(const SplitRequest split,
                          SplitNetworks(request, !OlderApi(info.own_api_version, "1.44")));
  DROVER_ASSIGN_OR_RETURN(std::string id, PostContainer(api, name, split.create));
  Status completed = CompleteContainer(api, id, split, files);
  if (completed.ok()) return id;
  api->Open("DELETE", "/containers/" + UrlWord(id), Within(kCreateTimeout)).IgnoreError();
  return completed;
}

Status UploadFile(EngineApi* api, const std::string& id, const InlineFile& file) {
  const std::string target = ArchiveTarget(id, "/") + (file.for_user ? "&copyUIDGID=true" : "");
  return api->Open("PUT", target, Within(kCreateTimeout), PackFile(file)).status();
}

StatusOr<std::string> DownloadDefinition(EngineApi* api, const std::string& id) {
  const std::string target = "/containers/" + UrlWord(id) + "/json";
  DROVER_ASSIGN_OR_RETURN(const std::string text, api->Get(target, ApiVersion::kOwn));
  // From version 1.52, a configured MAC address looks like a generated one.
  DROVER_ASSIGN_OR_RETURN(const std::string older, api->Get(target));
  DROVER_ASSIGN_OR_RETURN(ContainerDetail container, ParseContainer(older));
  return RequestOfContainer(text, container.fields[{"Config", "MacAddress"}]);
}

StatusOr<InlineFile> DownloadFile(EngineApi* api, const std::string& id, const std::string& path) {
  const CallLimits limits = Within(kCreateTimeout);
  DROVER_ASSIGN_OR_RETURN(auto exchange, api->Open("GET", ArchiveTarget(id, path), limits));
  DROVER_ASSIGN_OR_RETURN(const std::string archive, ReadAll(*exchange, limits));
  return UnpackFile(archive, path);
}

}  // namespace drover::agent
