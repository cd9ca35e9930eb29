#include "agent/compose/project/compose_config.h"

#include <yaml-cpp/yaml.h>

#include <re2/re2.h>
#include <cstdlib>
#include <nlohmann/json.hpp>

#include "common/base/words.h"

namespace drover::agent {
namespace {

using nlohmann::json;

// YAML that v1 prints, as JSON: each scalar is a text.
json ToJson(const YAML::Node& node) {
  if (node.IsScalar()) return node.Scalar();
  if (node.IsSequence()) {
    json array = json::array();
    for (const YAML::Node& entry : node) array.push_back(ToJson(entry));
    return array;
  }
  if (!node.IsMap()) return nullptr;
  json object = json::object();
  for (const auto& entry : node) object[entry.first.Scalar()] = ToJson(entry.second);
  return object;
}

// `config` prints each `$` twice, so that its output can be a Compose file again.
std::string Single(const std::string& text) {
  std::string result;
  for (size_t i = 0; i < text.size(); ++i) {
    result += text[i];
    if (text[i] == '$' && i + 1 < text.size() && text[i + 1] == '$') ++i;
  }
  return result;
}

std::string Plain(const json& value) {
  if (value.is_string()) return Single(value.get<std::string>());
  return value.is_null() || value.is_structured() ? "" : value.dump();
}

json Field(const json& object, const char* key) {
  return object.is_object() ? object.value(key, json()) : json();
}

// The same where it is an object, else an empty one.
json Map(const json& value) { return value.is_object() ? value : json::object(); }

bool IsTrue(const json& value) { return Plain(value) == "true"; }

// A map, or a list of "NAME=value". A name without a value is not set in the container.
std::map<std::string, std::string> Environment(const json& value) {
  std::map<std::string, std::string> result;
  if (value.is_array()) {
    for (const json& entry : value) {
      const std::string text = Plain(entry);
      const size_t equals = text.find('=');
      if (equals != std::string::npos) result[text.substr(0, equals)] = text.substr(equals + 1);
    }
  } else if (value.is_object()) {
    for (const auto& [name, text] : value.items()) {
      if (!text.is_null()) result[name] = Plain(text);
    }
  }
  return result;
}

// "source:target[:mode]" or "target", as v1 prints volumes.
ContainerMount ShortMount(const std::string& text) {
  ContainerMount mount;
  const size_t colon = text.find(':');
  const std::string source = colon == std::string::npos ? "" : text.substr(0, colon);
  std::string rest = colon == std::string::npos ? text : text.substr(colon + 1);
  const size_t mode = rest.find(':');
  if (mode != std::string::npos) {
    mount.writable = (rest.substr(mode) + ",").find(":ro,") == std::string::npos;
    rest.erase(mode);
  }
  mount.destination = rest;
  mount.type = !source.empty() && source[0] == '/' ? "bind" : "volume";
  (mount.type == "bind" ? mount.source : mount.name) = source;
  return mount;
}

ContainerMount LongMount(const json& value) {
  ContainerMount mount;
  mount.type = Plain(Field(value, "type"));
  mount.destination = Plain(Field(value, "target"));
  const std::string source = Plain(Field(value, "source"));
  (mount.type == "volume" ? mount.name : mount.source) = source;
  mount.writable = !IsTrue(Field(value, "read_only")) && mount.type != "image";
  mount.subpath = Plain(Field(Field(value, "volume"), "subpath"));
  return mount;
}

// Where configs and secrets are mounted; `folder` is for those that name no place.
void AddConfigs(const json& list, const json& sources, const std::string& folder,
                ResolvedService* result) {
  if (!list.is_array()) return;
  for (const json& entry : list) {
    std::string target = Plain(Field(entry, "target"));
    const std::string name = entry.is_string() ? Plain(entry) : Plain(Field(entry, "source"));
    if (target.empty()) target = name;
    if (!target.empty() && target[0] != '/') target.insert(0, folder);
    result->configs.insert(CleanPath(target));
    const json source = Field(sources, name.c_str());
    if (const std::string file = Plain(Field(source, "file")); !file.empty())
      result->config_files[CleanPath(target)] = file;
    const std::string content = Plain(Field(source, "content")),
                      variable = Plain(Field(source, "environment"));
    if (content.empty() && variable.empty()) continue;
    // A mode is 288 or "0440", depending on the version.
    const auto number = [&entry](const char* key, uint32_t otherwise) {
      const std::string text = Plain(Field(entry, key));
      return text.empty() ? otherwise
                          : static_cast<uint32_t>(std::strtoul(text.c_str(), nullptr, 0));
    };
    const InlineFile file{CleanPath(target),    content,
                          number("mode", 0444), number("uid", 0),
                          number("gid", 0),     entry.contains("uid") || entry.contains("gid")};
    result->inline_files.push_back({file, variable});
  }
}

// v1 prints "[ADDRESS:]HOST_PORT:PORT/tcp". A range of host ports leaves the Engine a choice.
void AddPublishedPort(const json& value, ResolvedService* result) {
  ContainerPort port{Plain(Field(value, "host_ip"))};
  const bool is_fixed =
      value.is_object()
          ? Plain(Field(value, "protocol")) != "udp" &&
                RE2::FullMatch(Plain(Field(value, "published")), R"((\d+))", &port.host_port)
          : RE2::FullMatch(Plain(value), R"((?:(.*):)?(\d+):\d+(?:/tcp)?)", &port.host_ip,
                           &port.host_port);
  if (is_fixed && port.host_port > 0) result->ports.push_back(port);
}

// `names`: the key of a volume in the file → its name at the Engine.
ResolvedService ReadService(const json& object, const std::map<std::string, std::string>& names) {
  ResolvedService result;
  result.image = Plain(Field(object, "image"));
  result.hostname = Plain(Field(object, "hostname"));
  result.network_mode = Plain(Field(object, "network_mode"));
  result.platform = Plain(Field(object, "platform"));
  result.user = Plain(Field(object, "user"));
  result.stop_grace_period = ParseComposeDuration(Plain(Field(object, "stop_grace_period")));
  result.environment = Environment(Field(object, "environment"));
  const json volumes = Field(object, "volumes");
  for (const json& volume : volumes.is_array() ? volumes : json::array()) {
    ContainerMount mount = volume.is_object() ? LongMount(volume) : ShortMount(Plain(volume));
    mount.destination = CleanPath(mount.destination);
    const auto named = names.find(mount.name);
    if (named != names.end()) mount.name = named->second;
    result.mounts.push_back(std::move(mount));
  }
  for (const json& port : Field(object, "ports")) AddPublishedPort(port, &result);
  const json dependencies = Map(Field(object, "depends_on"));
  for (const auto& [name, dependency] : dependencies.items())
    result.depends_on[name] = Plain(Field(dependency, "condition"));
  result.takes_volumes_from_others = !Field(object, "volumes_from").empty();
  return result;
}

// The name at the Engine of each volume; those that are not external are added to `config`.
std::map<std::string, std::string> ReadVolumes(const json& volumes, const std::string& project,
                                               ResolvedConfig* config) {
  std::map<std::string, std::string> names;
  if (!volumes.is_object()) return names;
  for (const auto& [key, volume] : volumes.items()) {
    const json external = Field(volume, "external");
    const bool is_external = external.is_object() || IsTrue(external);
    std::string name = Plain(Field(volume, "name"));
    if (name.empty()) name = Plain(Field(external, "name"));
    if (name.empty()) name = is_external ? key : project + "_" + key;
    names[key] = name;
    if (is_external) {
      config->external_volumes.insert(name);
      continue;
    }
    VolumeDetail detail{name, Plain(Field(volume, "driver")), {}};
    if (detail.driver.empty()) detail.driver = "local";
    const json options = Map(Field(volume, "driver_opts"));
    for (const auto& [option, value] : options.items()) {
      detail.options[option] = Plain(value);
    }
    config->volumes[name] = std::move(detail);
  }
  return names;
}

// With --no-deps, Compose skips the providers of dependencies, but still sets up their models.
std::string HostProgram(const json& services, const std::string& service) {
  if (!Field(services.at(service), "provider").is_null()) return "provider";
  std::set<std::string> seen = {service};
  for (std::vector<std::string> pending = {service}; !pending.empty();) {
    const json next = Field(services, pending.back().c_str());
    pending.pop_back();
    if (!Field(next, "models").empty()) return "models";
    const json dependencies = Map(Field(next, "depends_on"));
    for (const auto& [name, condition] : dependencies.items()) {
      if (seen.insert(name).second) pending.push_back(name);
    }
  }
  return "";
}

std::string DefaultImage(const std::string& project, const std::string& service, bool v2) {
  return Lower(project + (v2 ? "-" : "_") + service);
}

}  // namespace

std::optional<Millis> ParseComposeDuration(const std::string& text) {
  if (text.empty()) return std::nullopt;
  double millis = 0;
  const char* at = text.c_str();
  while (*at != '\0') {
    char* end = nullptr;
    const double number = std::strtod(at, &end);
    if (end == at || number < 0) return std::nullopt;
    const std::string rest(end);
    double unit = 0;
    size_t length = 1;
    if (rest.rfind("ms", 0) == 0) {
      unit = 1;
      length = 2;
    } else if (rest.rfind("us", 0) == 0) {
      unit = 0.001;
      length = 2;
    } else if (rest.rfind('h', 0) == 0) {
      unit = 3'600'000;
    } else if (rest.rfind('m', 0) == 0) {
      unit = 60'000;
    } else if (rest.rfind('s', 0) == 0) {
      unit = 1000;
    } else {
      return std::nullopt;
    }
    millis += number * unit;
    at = end + length;
  }
  if (millis > 1e12) return std::nullopt;
  return Millis(static_cast<int64_t>(millis));
}

StatusOr<ResolvedConfig> ParseComposeConfig(const std::string& text, const std::string& name) {
  const size_t first = text.find_first_not_of(" \t\r\n");
  const bool is_json = first != std::string::npos && text[first] == '{';
  try {
    const json root = is_json ? json::parse(text) : ToJson(YAML::Load(text));
    if (!root.is_object()) return Internal("Compose printed no configuration");
    ResolvedConfig config;
    const auto names = ReadVolumes(Field(root, "volumes"), name, &config);
    ResolvedConfig networks;  // they are declared like volumes
    ReadVolumes(Field(root, "networks"), name, &networks);
    config.external_networks = networks.external_volumes;
    const json services = Map(Field(root, "services"));
    for (const auto& [key, service] : services.items()) {
      ResolvedService& resolved = config.services[key] = ReadService(service, names);
      resolved.host_program = HostProgram(services, key);
      AddConfigs(Field(service, "configs"), Field(root, "configs"), "/", &resolved);
      AddConfigs(Field(service, "secrets"), Field(root, "secrets"), "/run/secrets/", &resolved);
      resolved.built = !Field(service, "build").is_null();
      if (resolved.built && resolved.image.empty())
        resolved.image = DefaultImage(name, key, is_json);
    }
    return config;
  } catch (const json::exception& error) {
    return Internal(std::string("Compose printed a configuration that is not JSON: ") +
                    error.what());
  } catch (const YAML::Exception& error) {
    return Internal(std::string("Compose printed a configuration that is not YAML: ") +
                    error.what());
  }
}

}  // namespace drover::agent
