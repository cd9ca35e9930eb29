#include "agent/docker/create_request.h"

#include <chrono>
#include <cstdlib>
#include <nlohmann/json.hpp>
#include <ranges>
#include <set>

#include "common/base/words.h"

namespace drover::agent {
namespace {

using nlohmann::json;

constexpr char kTrialHostname[] = "drover-trial";
constexpr char kConfigHashLabel[] = "com.docker.compose.config-hash";

template <typename Result, typename Edit>
StatusOr<Result> EditRequest(const std::string& text, const Edit& edit) {
  try {
    json body = json::parse(text);
    return edit(body);
  } catch (const json::exception&) {
    return Internal("The definition of the container is not the expected JSON");
  }
}

std::string StringOf(const json& value) {
  return value.is_string() ? value.get<std::string>() : "";
}

std::string TargetOfBind(const json& bind) {
  const std::string rest = StringOf(bind).substr(StringOf(bind).find(':') + 1);
  return CleanPath(rest.substr(0, rest.find(':')));
}

void ReplaceMount(const ContainerMount& mount, json& host) {
  json binds = json::array({mount.source + ":" + mount.destination + ":z"}), others = json::array();
  for (const json& bind : host["Binds"]) {
    if (TargetOfBind(bind) != mount.destination) binds.push_back(bind);
  }
  for (json& other : host["Mounts"]) {
    if (CleanPath(StringOf(other["Target"])) != mount.destination) others.push_back(other);
  }
  host.update({{"Binds", binds}, {"Mounts", others}});
}

// Names the volumes that the Engine has created for the container.
void KeepAnonymousVolumes(json& mounted, json& host) {
  std::set<std::string> bound;
  for (const json& bind : host["Binds"]) bound.insert(TargetOfBind(bind));
  for (json& mount : mounted) {
    const std::string name = StringOf(mount["Name"]);
    const std::string target = CleanPath(StringOf(mount["Destination"]));
    if (mount["Type"] != "volume") continue;
    for (json& requested : host["Mounts"]) {
      if (CleanPath(StringOf(requested["Target"])) != target) continue;
      requested["Source"] = name;
      bound.insert(target);
    }
    if (bound.contains(target)) continue;
    host["Binds"].push_back(
        std::string(name).append(":").append(target).append(mount["RW"] == false ? ":ro" : ":rw"));
  }
}

json EndpointsOf(json& networks, const std::string& id) {
  json endpoints = json::object();
  for (const auto& [name, network] : networks.items()) {
    json& endpoint = endpoints[name] = network;
    // The Engine generates these, and one of the aliases.
    for (const char* field :
         {"NetworkID", "EndpointID", "Gateway", "IPAddress", "IPPrefixLen", "IPv6Gateway",
          "GlobalIPv6Address", "GlobalIPv6PrefixLen", "MacAddress", "DNSNames", "Aliases"}) {
      endpoint.erase(field);
    }
    for (const json& alias : network["Aliases"]) {
      if (alias != id.substr(0, 12)) endpoint["Aliases"].push_back(alias);
    }
  }
  return endpoints;
}

json IsolatedMounts(json& requested, const std::vector<ContainerMount>& mounts) {
  json result = json::array();
  for (json& mount : requested) {
    if (mount["Type"] != "bind" && mount["Type"] != "volume") result.push_back(mount);
  }
  for (const ContainerMount& mount : mounts) {
    json entry = {{"Type", mount.type},
                  {"Source", mount.type == "volume" ? mount.name : mount.source},
                  {"Target", mount.destination},
                  {"ReadOnly", !mount.writable}};
    // The Engine would fill an empty volume from the image.
    if (mount.type == "volume" && !mount.name.empty()) entry["VolumeOptions"]["NoCopy"] = true;
    if (!mount.subpath.empty()) entry["VolumeOptions"]["Subpath"] = mount.subpath;
    result.push_back(std::move(entry));
  }
  return result;
}

// Returns the entries that it has replaced. OpenSearch refuses a setting that its command has too.
std::vector<std::string> SetVariables(const std::map<std::string, std::string>& variables,
                                      json& body) {
  const auto is_set = [&variables](const std::string& entry) {
    return variables.contains(entry.substr(0, entry.find('=')));
  };
  std::vector<std::string> replaced;
  json entries = json::array();
  for (const json& entry : body["Env"])
    is_set(StringOf(entry)) ? replaced.push_back(entry) : entries.push_back(entry);
  for (const auto& [name, value] : variables)
    entries.push_back(std::string(name).append("=").append(value));
  body["Env"] = entries;
  if (!body.contains("Cmd") || !body["Cmd"].is_array()) return replaced;
  std::erase_if(body["Cmd"].get_ref<json::array_t&>(), [&is_set](const json& word) {
    return StringOf(word).starts_with("-E") && is_set(StringOf(word).substr(2));
  });
  return replaced;
}

// These calls succeed without effect, so an entrypoint with `chown -R` still starts. Podman takes a
// profile only as a file, so there they fail for root.
void KeepOwners(json& host, bool podman) {
  if (podman) {
    host.erase("CapAdd");
    for (const char* name : {"CHOWN", "FOWNER"}) host["CapDrop"].push_back(name);
    return;
  }
  json options = json::array({R"(seccomp={"defaultAction":"SCMP_ACT_ALLOW","syscalls":[{
      "names":["chown","lchown","fchownat","chmod","fchmodat","fchmodat2","setxattr","lsetxattr"],
      "action":"SCMP_ACT_ERRNO","errnoRet":0}]})"});
  for (const json& option : host["SecurityOpt"]) {
    if (!StringOf(option).starts_with("seccomp")) options.push_back(option);
  }
  host["SecurityOpt"] = options;
}

void IsolateFromHost(json& host, const std::string& hostname, const Isolation& isolation) {
  for (const char* field : {"Binds", "VolumesFrom", "Links", "PortBindings", "PublishAllPorts",
                            "RestartPolicy", "AutoRemove", "Privileged", "Devices",
                            "DeviceRequests", "DeviceCgroupRules", "PidMode", "IpcMode", "UTSMode",
                            "CgroupnsMode", "CgroupParent", "ContainerIDFile", "OomKillDisable"}) {
    host.erase(field);
  }
  host["NetworkMode"] = "none";
  host["Mounts"] = IsolatedMounts(host["Mounts"], isolation.mounts);
  host["LogConfig"] = {{"Type", "json-file"}};
  host["OomScoreAdj"] = 1000;  // if the host runs out of memory, this container is killed first
  host["ExtraHosts"].push_back(hostname + ":127.0.0.1");
  for (const std::string& name : isolation.local_names) {
    host["ExtraHosts"].push_back(name + ":127.0.0.1");
  }
  if (isolation.cpu_shares > 0) host["CpuShares"] = isolation.cpu_shares;
  if (isolation.io_weight > 0) host["BlkioWeight"] = isolation.io_weight;
  if (isolation.keeps_owners) KeepOwners(host, isolation.podman);
  if (isolation.memory_bytes == 0) return;
  host["Memory"] = host["MemorySwap"] = isolation.memory_bytes;
  host.erase("MemoryReservation");
}

}  // namespace

StatusOr<std::string> RequestOfContainer(const std::string& inspected,
                                         const std::string& mac_address) {
  return EditRequest<std::string>(inspected, [&mac_address](json& container) {
    const std::string id = StringOf(container["Id"]);
    json body = container.at("Config");
    if (body["Hostname"] == id.substr(0, 12)) body.erase("Hostname");
    if (!mac_address.empty()) body["MacAddress"] = mac_address;
    body["HostConfig"] = container.at("HostConfig");
    KeepAnonymousVolumes(container["Mounts"], body["HostConfig"]);
    body["NetworkingConfig"]["EndpointsConfig"] =
        EndpointsOf(container["NetworkSettings"]["Networks"], id);
    return body.dump();
  });
}

StatusOr<std::string> WithImage(const std::string& request, const std::string& image,
                                const std::string& only) {
  return EditRequest<std::string>(request, [&](json& body) {
    const std::string name = StringOf(body["Image"]);
    if (!only.empty() && name != only) return request;
    if (image.starts_with("sha256:") && !name.starts_with("sha256:"))
      body["Labels"][kImageNameLabel] = name;
    body["Image"] = image;
    // It says nothing about the data that another container finds.
    if (body.contains("Labels") && body["Labels"].is_object()) body["Labels"].erase(kMovedLabel);
    return body.dump();
  });
}

StatusOr<std::string> MovedRequest(const std::string& request, const ContainerDetail& former,
                                   const std::string& image) {
  return EditRequest<std::string>(request, [&](json& body) {
    body["Image"] = image;
    body["Labels"][kMovedLabel] = "true";
    if (image != former.image) body["Labels"][kImageNameLabel] = former.image;
    return body.dump();
  });
}

void AddClosing(ContainerDetail* container) {
  const auto& labels = container->labels;
  if (!labels.contains(kClosedLabel)) return;
  container->closed_port =
      static_cast<uint16_t>(std::strtoul(labels.at(kClosedLabel).c_str(), nullptr, 10));
  // A container that release 0.2.0 has closed has the label drover.open-port instead.
  const auto listed = labels.find(kClosedSettingsLabel);
  const std::string names = listed == labels.end() ? kHttpPortSetting : listed->second;
  std::erase_if(container->environment, [&names](const std::string& entry) {
    return ("," + names + ",").contains("," + entry.substr(0, entry.find('=')) + ",");
  });
  for (std::string& entry : container->environment) {
    if (entry.starts_with(kOpenVariablePrefix)) entry.erase(0, entry.find('=') + 1);
  }
  if (const auto port = labels.find("drover.open-port"); port != labels.end())
    container->environment.push_back(port->second);
}

StatusOr<std::string> ClosedRequest(const std::string& request, uint16_t port,
                                    const std::map<std::string, std::string>& settings,
                                    const std::vector<ContainerMount>& mounts) {
  return EditRequest<std::string>(request, [&](json& body) {
    const std::string number = std::to_string(port);
    json& labels = body["Labels"];
    // Such as the container of a hook.
    if (!labels.contains(kConfigHashLabel)) return request;
    labels[kConfigHashLabel] = "closed";
    labels[kClosedLabel] = number;
    labels[kClosedSettingsLabel] =
        Joined(settings | std::views::keys | std::ranges::to<std::vector>(), ",");
    for (const std::string& entry : SetVariables(settings, body))
      body["Env"].push_back(kOpenVariablePrefix + std::to_string(body["Env"].size()) + "=" + entry);
    body["Healthcheck"]["StartPeriod"] = std::chrono::nanoseconds(std::chrono::years(1)).count();
    json& host = body["HostConfig"];
    for (const ContainerMount& mount : mounts) ReplaceMount(mount, host);
    // The agent has no other route to a rootless Engine's network, or to an overlay.
    const std::string mode = StringOf(host["NetworkMode"]);
    if (mode != "host" && !mode.starts_with("container:")) {
      body["ExposedPorts"][number + "/tcp"] = json::object();
      host["PortBindings"][number + "/tcp"] = json::array({{{"HostIp", "127.0.0.1"}}});
    }
    return body.dump();
  });
}

StatusOr<std::string> ProbeRequest(const std::string& request) {
  return EditRequest<std::string>(request, [](json& body) {
    // An image that Compose has built passes the project's label on.
    body["Labels"] = {{"drover.look", "unstarted"}, {"com.docker.compose.project", ""}};
    json& host = body["HostConfig"];
    host["RestartPolicy"] = {{"Name", "no"}};
    for (json& bind : host["Binds"]) {
      const std::string text = StringOf(bind);
      bind = text.substr(0, text.find(':', text.find(':') + 1)) +
             (text.starts_with('/') ? ":ro" : ":ro,nocopy");
    }
    for (json& mount : host["Mounts"]) {
      if (mount["Type"] == "volume") mount["VolumeOptions"]["NoCopy"] = true;
    }
    return body.dump();
  });
}

StatusOr<SplitRequest> SplitNetworks(const std::string& request, bool mac_in_endpoint) {
  return EditRequest<SplitRequest>(request, [mac_in_endpoint](json& body) {
    SplitRequest split;
    std::string mode = StringOf(body["HostConfig"]["NetworkMode"]);
    if (mode == "default") mode = "bridge";
    json& endpoints = body["NetworkingConfig"]["EndpointsConfig"];
    // The mode can also be a network's ID.
    if (!endpoints.empty() && !endpoints.contains(mode)) {
      body["HostConfig"]["NetworkMode"] = mode = endpoints.begin().key();
    }
    for (const auto& [name, endpoint] : endpoints.items()) {
      if (name != mode) split.endpoints[name] = endpoint.dump();
    }
    for (const auto& [name, endpoint] : split.endpoints) endpoints.erase(name);
    if (mac_in_endpoint && body.contains("MacAddress") && !endpoints.empty()) {
      endpoints[mode]["MacAddress"] = body["MacAddress"];
      body.erase("MacAddress");
    }
    split.create = body.dump();
    return split;
  });
}

StatusOr<std::string> IsolatedRequest(const std::string& request, const Isolation& isolation) {
  return EditRequest<std::string>(request, [&isolation](json& body) {
    for (const char* field : {"NetworkingConfig", "MacAddress"}) body.erase(field);
    if (StringOf(body["Hostname"]).empty()) body["Hostname"] = kTrialHostname;
    body["Image"] = isolation.image;
    body["Labels"] = isolation.labels;
    SetVariables(isolation.environment, body);
    body["Healthcheck"] = {{"Test", {"NONE"}}};
    if (!isolation.command.empty())
      body.update({{"Entrypoint", isolation.command}, {"Cmd", json::array()}});
    IsolateFromHost(body["HostConfig"], StringOf(body["Hostname"]), isolation);
    return body.dump();
  });
}

}  // namespace drover::agent
