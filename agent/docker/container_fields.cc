#include "agent/docker/container_fields.h"
#include <re2/re2.h>
#include <algorithm>
#include <cctype>
#include <nlohmann/json.hpp>

namespace drover::agent {
namespace {

using nlohmann::json;
using FieldPath = std::vector<std::string>;

FieldPath Below(FieldPath path, const std::string& name) {
  path.push_back(name);
  return path;
}

std::string FieldText(const json& value) {
  return value.is_string() ? value.get<std::string>() : value.dump();
}

// As in a Compose file: "192.0.2.1:9201:9200/tcp".
FieldPath PortField(const std::string& address, const std::string& host_port,
                    const std::string& port) {
  const bool anywhere = address.empty() || address == "0.0.0.0";
  const std::string host = (anywhere ? "" : address + ":") + (host_port == "0" ? "" : host_port);
  return {"HostConfig", "PortBindings", host.empty() ? port : host + ":" + port};
}

// The order of a list matters only in a command.
void AddListFields(const FieldPath& path, json list, ContainerFields* fields) {
  const std::string& name = path.back();
  // From 2.33.1, Compose sends CAP_IPC_LOCK for ipc_lock.
  for (json& entry : list) {
    if (name != "CapAdd" && name != "CapDrop") break;
    std::string capability = FieldText(entry);
    for (char& c : capability) c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
    entry = capability.substr(capability.starts_with("CAP_") ? 4 : 0);
  }
  if (name != "Cmd" && name != "Entrypoint" && name != "Test") std::sort(list.begin(), list.end());
  for (const json& entry : list) {
    const std::string text = FieldText(entry);
    if (name == "Env") {
      const size_t equals = text.find('=');
      if (equals != std::string::npos) (*fields)[Below(path, text.substr(0, equals))] = text;
    } else if (name == "Aliases") {
      (*fields)[Below(path, text)] = "set";
    } else if (name == "Ulimits") {
      (*fields)[Below(path, entry.value("Name", ""))] =
          "{soft: " + entry.at("Soft").dump() + ", hard: " + entry.at("Hard").dump() + "}";
    } else if (path.size() == 3 && path[1] == "PortBindings") {
      (*fields)[PortField(entry.value("HostIp", ""), entry.value("HostPort", ""), name)] =
          "published";
    } else {
      (*fields)[path] = list.dump();
      return;
    }
  }
}

void AddFields(const FieldPath& path, const json& value, ContainerFields* fields) {
  if (value.is_array()) return AddListFields(path, value, fields);
  const std::string text = FieldText(value);
  if (value.empty() || text.empty() || value == 0 || value == json(false)) {
    // The Engine's field names are capitalized. A user's key, such as a tmpfs path, counts without
    // a value.
    if (std::isupper(static_cast<unsigned char>(path.back()[0])) == 0) (*fields)[path] = "set";
  } else if (value.is_object()) {
    for (const auto& [name, inner] : value.items()) AddFields(Below(path, name), inner, fields);
  } else {
    (*fields)[path] = text;
  }
}

}  // namespace

void AddEndpointFields(const std::string& network, const json& endpoint, ContainerFields* fields) {
  AddFields({"Networks", network}, endpoint, fields);
  (*fields)[{"Networks", network}] = "connected";
}

ContainerFields FieldsOf(const json& container) {
  ContainerFields fields;
  if (!container.is_object()) return fields;
  for (const char* part : {"Config", "HostConfig"})
    AddFields({part}, container.value(part, json()), &fields);
  const json settings = container.value("NetworkSettings", json());
  const json networks = settings.is_object() ? settings.value("Networks", json()) : json();
  for (const auto& [name, endpoint] : networks.items()) AddEndpointFields(name, endpoint, &fields);
  return fields;
}

bool HasFixedPort(const ContainerFields& fields, const ContainerPort& port) {
  const std::string host = std::to_string(port.host_port),
                    inner = std::to_string(port.container_port);
  for (const std::string& address : {port.host_ip, std::string()}) {
    for (const char* protocol : {"/tcp", "/udp", ""}) {
      if (fields.contains(PortField(address, host, inner + protocol))) return true;
    }
  }
  return false;
}

std::vector<ContainerPort> FixedPorts(const ContainerFields& fields) {
  std::vector<ContainerPort> ports;
  for (const auto& [path, value] : fields) {
    ContainerPort port;
    if (path.size() == 3 && path[1] == "PortBindings" &&
        RE2::FullMatch(path[2], R"((?:(.+):)?(\d+):(\d+)/tcp)", &port.host_ip, &port.host_port,
                       &port.container_port))
      ports.push_back(port);
  }
  return ports;
}

}  // namespace drover::agent
