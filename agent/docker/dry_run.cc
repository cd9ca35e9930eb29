#include "agent/docker/dry_run.h"
#include <nlohmann/json.hpp>
#include "agent/docker/container_fields.h"
#include "agent/docker/engine_api.h"
#include "agent/docker/engine_guard.h"
#include "agent/docker/engine_json.h"

namespace drover::agent {
namespace {

using nlohmann::json;

constexpr Millis kDryRunCallTimeout{30'000};

HttpAnswer EndOfDryRun() {
  return {403, ErrorJson("this request is not part of Drover's dry run")};
}

// "/v1.41". The Engine's defaults depend on it.
std::string VersionPrefix(const std::string& target) {
  return target.substr(0, target.find(ApiPath(target)));
}

// "source:target[:options]"
ContainerMount MountOfBind(const std::string& text) {
  const size_t first = text.find(':'), second = text.find(':', first + 1);
  ContainerMount mount;
  mount.type = text.starts_with('/') ? "bind" : "volume";
  (mount.type == "bind" ? mount.source : mount.name) = CleanPath(text.substr(0, first));
  mount.destination = CleanPath(text.substr(first + 1, second - first - 1));
  mount.writable = second == std::string::npos ||
                   ("," + text.substr(second + 1) + ",").find(",ro,") == std::string::npos;
  return mount;
}

std::vector<ContainerMount> RequestedMounts(json host) {
  std::vector<ContainerMount> mounts;
  for (const json& bind : host["Binds"]) mounts.push_back(MountOfBind(bind.get<std::string>()));
  const auto text = [](const json& value) {
    return value.is_string() ? value.get<std::string>() : "";
  };
  for (json& entry : host["Mounts"]) {
    ContainerMount& mount = mounts.emplace_back();
    mount.type = text(entry["Type"]);
    (mount.type == "volume" ? mount.name : mount.source) = text(entry["Source"]);
    mount.destination = CleanPath(text(entry["Target"]));
    mount.writable = entry["ReadOnly"] != json(true) && mount.type != "image";
    mount.subpath = text(entry["VolumeOptions"]["Subpath"]);
  }
  return mounts;
}

}  // namespace

DryRun::~DryRun() {
  if (!preview_.stand_in.empty()) engine_->RemoveContainer(preview_.stand_in).IgnoreError();
}

HttpAnswer DryRun::Send(const HttpRequest& request) const {
  const StatusOr<HttpAnswer> answer = Exchange(engine_socket_, request, Within(kDryRunCallTimeout));
  return answer.ok() ? *answer : HttpAnswer{500, ErrorJson(Message(answer.status()))};
}

std::string DryRun::NetworkName(const std::string& id) const {
  const HttpAnswer answer = Send({"GET", "/networks/" + id, {}});
  return answer.status_code == 200 ? json::parse(answer.body).value("Name", id) : id;
}

std::optional<HttpAnswer> DryRun::Answer(const HttpRequest& request) {
  const std::string path = ApiPath(request.target);
  if (request.method == "GET" || request.method == "HEAD") {
    if (created_.contains(path)) return HttpAnswer{200, created_.at(path)};
    // The new image may not be pulled yet, and what it changes is intended.
    if (!path.starts_with("/images/") || path == "/images/json") return std::nullopt;
    return Send({"GET", VersionPrefix(request.target) + "/images/" + image_id_ + "/json", {}});
  }
  try {
    return Write(request);
  } catch (const json::exception&) {
    // The exception's text can quote the request, which holds secrets.
    return HttpAnswer{400, ErrorJson("Drover cannot read the request to " + path)};
  }
}

HttpAnswer DryRun::Write(const HttpRequest& request) {
  const std::string path = ApiPath(request.target);
  const bool created = !preview_.stand_in.empty();
  if (path == "/containers/create") return created ? EndOfDryRun() : Create(request);
  json body = request.json.empty() ? json::object() : json::parse(request.json);
  if (path == "/volumes/create" || path == "/networks/create") {
    const std::string name = body.value("Name", "");
    body["Id"] = name;
    return {201, created_[path.substr(0, path.rfind('/') + 1) + name] = body.dump()};
  }
  if (const std::string prefix = "/networks/"; path.starts_with(prefix)) {
    const std::string rest = path.substr(prefix.size());
    const std::string network = NetworkName(rest.substr(0, rest.find('/')));
    if (request.method == "DELETE") {
      preview_.removed_network = network;
      return EndOfDryRun();
    }
    if (created && path.ends_with("/connect"))
      AddEndpointFields(network, body["EndpointConfig"], &preview_.fields);
    return {200, "{}"};
  }
  // Compose 5.8 runs pre_stop hooks first. It skips them if the container does not run.
  if (!created && path.ends_with("/exec"))
    return {409, ErrorJson("the container is not running, as far as Drover's dry run goes")};
  // Compose 1.x stops and renames the old container first.
  const bool prepares =
      path.ends_with("/stop") || path.ends_with("/rename") || request.method == "DELETE";
  return !created && prepares ? HttpAnswer{204, ""} : EndOfDryRun();
}

// The Engine fills in its own and the image's defaults only for a real container. That one gets
// nothing by which it could touch volumes or networks, or be taken for a part of the project.
HttpAnswer DryRun::Create(const HttpRequest& request) {
  json body = json::parse(request.json);
  json& host = body["HostConfig"];
  preview_.request = request.json;
  preview_.mounts = RequestedMounts(host);
  const json withheld = {{"HostConfig", {{"VolumesFrom", host["VolumesFrom"]}}}};
  preview_.fields = FieldsOf(withheld);
  // Compose 2.26 names an external network by its ID.
  for (const auto& [network, endpoint] : body["NetworkingConfig"]["EndpointsConfig"].items())
    AddEndpointFields(NetworkName(UrlWord(network)), endpoint, &preview_.fields);
  const std::string mode = host.value("NetworkMode", "default");
  if (!mode.starts_with("container:")) {
    AddEndpointFields(mode == "default" ? "bridge" : NetworkName(UrlWord(mode)), json(),
                      &preview_.fields);
  }
  if (const size_t at = request.target.find("name="); at != std::string::npos) {
    const std::string rest = request.target.substr(request.target.find('=', at) + 1);
    preview_.fields[{"Name"}] = rest.substr(0, rest.find('&'));
  }
  for (const char* field : {"Binds", "Mounts", "VolumesFrom", "Links"}) host.erase(field);
  for (const char* field : {"Volumes", "NetworkingConfig", "MacAddress"}) body.erase(field);
  json labels = {{"drover.look", "unstarted"}};
  for (const auto& [name, value] : body["Labels"].items()) {
    if (!name.starts_with("com.docker.compose.")) labels[name] = value;
  }
  body["Labels"] = labels;
  body["Image"] = image_id_;
  HttpAnswer answer =
      Send({"POST", VersionPrefix(request.target) + "/containers/create", {}, body.dump()});
  if (answer.status_code == 201) preview_.stand_in = ParseCreated(answer.body).value_or("");
  return answer;
}

StatusOr<ContainerPreview> DryRun::Preview() const {
  if (!preview_.removed_network.empty())
    return ContainerPreview{.removed_network = preview_.removed_network};
  if (preview_.stand_in.empty()) return NotFound("Compose created no container");
  DROVER_ASSIGN_OR_RETURN(const ContainerDetail stand_in,
                          engine_->InspectContainer(preview_.stand_in));
  ContainerPreview result = preview_;
  for (const auto& field : stand_in.fields) {
    if (field.first.front() != "Networks") result.fields.insert(field);
  }
  return result;
}

}  // namespace drover::agent
