#include "agent/docker/engine_json.h"

#include <algorithm>
#include <boost/beast/core/detail/base64.hpp>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <nlohmann/json.hpp>
#include "agent/docker/container_fields.h"
#include "agent/docker/create_request.h"

namespace drover::agent {
namespace {

using nlohmann::json;

// Absent, null and of another type are all the default: the Engine leaves out what it lacks.
std::string Text(const json& object, const char* key) {
  const auto it = object.find(key);
  return it != object.end() && it->is_string() ? it->get<std::string>() : std::string();
}

// Podman has two more states than Docker.
std::string DockerState(const std::string& state) {
  return state == "stopping" ? "running" : state == "stopped" ? "exited" : state;
}

int64_t Number(const json& object, const char* key) {
  const auto it = object.find(key);
  return it != object.end() && it->is_number() ? it->get<int64_t>() : 0;
}

bool Flag(const json& object, const char* key) {
  const auto it = object.find(key);
  return it != object.end() && it->is_boolean() && it->get<bool>();
}

const json& Object(const json& object, const char* key) {
  static const json empty = json::object();
  const auto it = object.find(key);
  return it != object.end() && (it->is_object() || it->is_array()) ? *it : empty;
}

std::vector<std::string> Texts(const json& object, const char* key) {
  std::vector<std::string> result;
  for (const json& entry : Object(object, key)) {
    if (entry.is_string()) result.push_back(entry.get<std::string>());
  }
  return result;
}

std::map<std::string, std::string> TextMap(const json& object, const char* key) {
  std::map<std::string, std::string> result;
  for (const auto& [name, value] : Object(object, key).items()) {
    if (value.is_string()) result[name] = value.get<std::string>();
  }
  return result;
}

// Runs `parse` on the document and turns what nlohmann throws into a status.
template <typename T, typename Parse>
StatusOr<T> Parsed(const std::string& text, const char* what, const Parse& parse) {
  try {
    return parse(json::parse(text));
  } catch (const json::exception& error) {
    return Internal(std::string("The Docker Engine's answer about ") + what +
                    " is not the expected JSON: " + error.what());
  }
}

std::string WithoutSlash(const std::string& name) {
  return !name.empty() && name[0] == '/' ? name.substr(1) : name;
}

std::vector<ContainerPort> Ports(const json& network_settings) {
  std::vector<ContainerPort> result;
  for (const auto& [port, bindings] : Object(network_settings, "Ports").items()) {
    if (!bindings.is_array()) continue;
    for (const json& binding : bindings) {
      ContainerPort entry;
      entry.host_ip = Text(binding, "HostIp");
      entry.host_port =
          static_cast<uint32_t>(std::strtoul(Text(binding, "HostPort").c_str(), nullptr, 10));
      entry.container_port = static_cast<uint32_t>(std::strtoul(port.c_str(), nullptr, 10));
      result.push_back(entry);
    }
  }
  return result;
}

// The Engine's list of mounts has each volume's top, and not which folder in it is mounted: that
// stands only in what the container was made with.
void AddMounts(const json& object, ContainerDetail* result) {
  std::map<std::string, std::string> subpaths, sources;
  for (const json& wanted : Object(Object(object, "HostConfig"), "Mounts")) {
    subpaths[CleanPath(Text(wanted, "Target"))] = Text(Object(wanted, "VolumeOptions"), "Subpath");
    sources[CleanPath(Text(wanted, "Target"))] = Text(wanted, "Source");
  }
  for (const json& mount : Object(object, "Mounts")) {
    const std::string destination = Text(mount, "Destination");
    const auto subpath = subpaths.find(CleanPath(destination));
    result->mounts.push_back({Text(mount, "Type"), Text(mount, "Name"), Text(mount, "Source"),
                              destination, Flag(mount, "RW"),
                              subpath == subpaths.end() ? "" : subpath->second});
    // The list has the Engine's own directory for an image.
    if (result->mounts.back().type == "image")
      result->mounts.back() = {"image", "", sources[CleanPath(destination)], destination, false};
  }
}

// What another container needs to live where this one does.
void AddSurroundings(const json& object, ContainerDetail* result) {
  const json& host = Object(object, "HostConfig");
  result->user = Text(Object(object, "Config"), "User");
  result->network_mode = Text(host, "NetworkMode");
  result->extra_hosts = Texts(host, "ExtraHosts");
  result->dns = Texts(host, "Dns");
  result->memory_bytes = Number(host, "Memory");
  for (const json& limit : Object(host, "Ulimits")) {
    result->ulimits.push_back({Text(limit, "Name"), Number(limit, "Soft"), Number(limit, "Hard")});
  }
  for (const auto& [name, network] :
       Object(Object(object, "NetworkSettings"), "Networks").items()) {
    result->networks.push_back({name, Text(network, "IPAddress"), Texts(network, "Aliases")});
  }
}

ContainerDetail ToDetail(const json& object) {
  const json& state = Object(object, "State");
  const json& config = Object(object, "Config");
  ContainerDetail result;
  result.id = Text(object, "Id");
  result.name = WithoutSlash(Text(object, "Name"));
  result.image = Text(config, "Image");
  result.image_id = Text(object, "Image");
  result.manifest = Text(Object(object, "ImageManifestDescriptor"), "digest");
  result.state = DockerState(Text(state, "Status"));
  result.stopping = result.state == "running" && !state.value("Running", true);
  result.health = Text(Object(state, "Health"), "Status");
  if (result.health == "none") result.health.clear();
  for (const json& check : Object(state, "Health").value("Log", json()))
    result.health_output = Text(check, "Output");
  result.error = Text(state, "Error");
  result.pid = Number(state, "Pid");
  result.exit_code = static_cast<int>(Number(state, "ExitCode"));
  result.restart_count = static_cast<int>(Number(object, "RestartCount"));
  result.oom_killed = Flag(state, "OOMKilled");
  result.tty = Flag(config, "Tty");
  result.restart_policy = Text(Object(Object(object, "HostConfig"), "RestartPolicy"), "Name");
  // The Engine repeats how whoever made the container wrote "none".
  if (result.restart_policy.empty()) result.restart_policy = "no";
  result.hostname = Text(config, "Hostname");
  result.created_at = ParseEngineTime(Text(object, "Created"));
  result.started_at = ParseEngineTime(Text(state, "StartedAt"));
  result.finished_at = ParseEngineTime(Text(state, "FinishedAt"));
  result.labels = TextMap(config, "Labels");
  if (result.image == result.image_id && result.labels.contains(kImageNameLabel))
    result.image = result.labels.at(kImageNameLabel);
  result.environment = Texts(config, "Env");
  AddClosing(&result);
  AddMounts(object, &result);
  result.ports = Ports(Object(object, "NetworkSettings"));
  AddSurroundings(object, &result);
  result.fields = FieldsOf(object);
  for (ContainerPort& port : result.ports) port.ephemeral = !HasFixedPort(result.fields, port);
  return result;
}

ImageDetail ToImage(const json& object) {
  ImageDetail result;
  result.id = Text(object, "Id");
  result.repo_tags = Texts(object, "RepoTags");
  result.repo_digests = Texts(object, "RepoDigests");
  result.bytes = static_cast<uint64_t>(std::max<int64_t>(0, Number(object, "Size")));
  result.environment = Texts(Object(object, "Config"), "Env");
  result.user = Text(Object(object, "Config"), "User");
  result.last_tagged = ParseEngineTime(Text(Object(object, "Metadata"), "LastTagTime"));
  // "Size" is only that of the packed layers before Engine 29.8.
  int64_t total = 0;
  for (const json& manifest : Object(object, "Manifests")) {
    if (!Flag(manifest, "Available")) continue;
    result.manifests.push_back(Text(manifest, "ID"));
    total = std::max(total, Number(Object(manifest, "Size"), "Total"));
  }
  if (total > 0) result.bytes = static_cast<uint64_t>(total);
  if (!Text(object, "Os").empty())
    result.platform = Text(object, "Os") + "/" + Text(object, "Architecture");
  return result;
}

}  // namespace

StatusOr<VersionAnswer> ParseVersion(const std::string& text) {
  return Parsed<VersionAnswer>(text, "its version", [](const json& object) {
    const json& parts = Object(object, "Components");
    const bool podman = std::any_of(parts.begin(), parts.end(), [](const json& part) {
      return Text(part, "Name") == "Podman Engine";
    });
    return VersionAnswer{Text(object, "Version"), Text(object, "ApiVersion"),
                         Text(object, "MinAPIVersion"), podman};
  });
}

StatusOr<AboutAnswer> ParseAbout(const std::string& text) {
  return Parsed<AboutAnswer>(text, "itself", [](const json& object) {
    AboutAnswer result;
    result.root_dir = Text(object, "DockerRootDir");
    // Pairs of a name and a value.
    for (const json& entry : Object(object, "DriverStatus")) {
      const bool is_type = entry.is_array() && entry.size() == 2 && entry[0] == "driver-type";
      if (is_type && entry[1] == "io.containerd.snapshotter.v1") result.has_snapshotter = true;
    }
    result.containerd_address = Text(Object(object, "Containerd"), "Address");
    result.rootless = std::ranges::count(Texts(object, "SecurityOptions"), "name=rootless") > 0;
    return result;
  });
}

StatusOr<std::string> ParseDistribution(const std::string& text) {
  return Parsed<std::string>(text, "a registry's image", [](const json& object) {
    return Text(Object(object, "Descriptor"), "digest");
  });
}

StatusOr<std::vector<ContainerSummary>> ParseContainerList(const std::string& text) {
  using List = std::vector<ContainerSummary>;
  return Parsed<List>(text, "containers", [](const json& array) {
    List result;
    for (const json& object : array) {
      ContainerSummary entry;
      entry.id = Text(object, "Id");
      const std::vector<std::string> names = Texts(object, "Names");
      if (!names.empty()) entry.name = WithoutSlash(names[0]);
      entry.image = Text(object, "Image");
      entry.image_id = Text(object, "ImageID");
      entry.state = DockerState(Text(object, "State"));
      entry.labels = TextMap(object, "Labels");
      for (const json& port : object.value("Ports", json())) {
        if (Text(port, "Type") == "tcp" && Number(port, "PublicPort") > 0)
          entry.ports.push_back(
              {Text(port, "IP"), static_cast<uint32_t>(Number(port, "PublicPort"))});
      }
      result.push_back(std::move(entry));
    }
    return result;
  });
}

StatusOr<std::string> WithoutContainer(const std::string& text, const std::string& id) {
  return Parsed<std::string>(text, "containers", [&id](const json& array) {
    json left = json::array();
    for (const json& object : array) {
      if (Text(object, "Id") != id) left.push_back(object);
    }
    return left.dump();
  });
}

std::string ErrorJson(const std::string& message) {
  return json{{"message", message}}.dump(-1, ' ', false, json::error_handler_t::replace);
}

StatusOr<ContainerDetail> ParseContainer(const std::string& text) {
  return Parsed<ContainerDetail>(text, "a container", ToDetail);
}

StatusOr<std::map<std::string, FileChange>> ParseChanges(const std::string& text) {
  using Changes = std::map<std::string, FileChange>;
  return Parsed<Changes>(text, "a container's files", [](const json& array) {
    Changes result;
    for (const json& entry : array)
      result[Text(entry, "Path")] = static_cast<FileChange>(Number(entry, "Kind"));
    return result;
  });
}

StatusOr<FileStat> ParseFileStat(const std::string& base64) {
  std::string text(base64.size(), ' ');
  text.resize(
      boost::beast::detail::base64::decode(text.data(), base64.data(), base64.size()).first);
  return Parsed<FileStat>(text, "a file", [](const json& object) {
    constexpr int64_t kDirectory = int64_t{1} << 31;  // Go's fs.ModeDir
    const std::string time = Text(object, "mtime");
    return FileStat{static_cast<uint64_t>(Number(object, "size")), ParseEngineTime(time),
                    time.find('.') == std::string::npos,
                    (Number(object, "mode") & kDirectory) != 0};
  });
}

StatusOr<VolumeDetail> ParseVolume(const std::string& text) {
  return Parsed<VolumeDetail>(text, "a volume", [](const json& object) {
    return VolumeDetail{Text(object, "Name"), Text(object, "Driver"), TextMap(object, "Options"),
                        Text(object, "Mountpoint")};
  });
}

StatusOr<std::vector<ContainerProcess>> ParseProcesses(const std::string& text) {
  using List = std::vector<ContainerProcess>;
  return Parsed<List>(text, "a container's processes", [](const json& object) {
    const std::vector<std::string> titles = Texts(object, "Titles");
    const auto column = [&titles](const char* title) {
      return static_cast<size_t>(std::find(titles.begin(), titles.end(), title) - titles.begin());
    };
    const size_t pid = column("PID"), parent = column("PPID"), name = column("COMMAND");
    List result;
    for (const json& row : Object(object, "Processes")) {
      const auto cell = [&row](size_t at) {
        return at < row.size() && row[at].is_string() ? row[at].get<std::string>() : "";
      };
      result.push_back({std::strtoll(cell(pid).c_str(), nullptr, 10),
                        std::strtoll(cell(parent).c_str(), nullptr, 10), cell(name)});
    }
    return result;
  });
}

StatusOr<ImageDetail> ParseImage(const std::string& text) {
  return Parsed<ImageDetail>(text, "an image", ToImage);
}

StatusOr<std::vector<ImageDetail>> ParseImages(const std::string& text) {
  return Parsed<std::vector<ImageDetail>>(text, "images", [](const json& array) {
    std::vector<ImageDetail> images;
    for (const json& image : array) images.push_back(ToImage(image));
    return images;
  });
}

StatusOr<std::vector<std::string>> ParseImageTags(const std::string& text) {
  return Parsed<std::vector<std::string>>(text, "images", [](const json& array) {
    std::vector<std::string> tags;
    for (const json& image : array) {
      for (std::string& tag : Texts(image, "RepoTags")) tags.push_back(std::move(tag));
    }
    return tags;
  });
}

StatusOr<std::string> ParseConnected(const std::string& text) {
  return Parsed<std::string>(text, "a network",
                             [](const json& object) { return Text(object, "Container"); });
}

StatusOr<std::map<std::string, std::string>> ParseRequestedLabels(const std::string& text) {
  return Parsed<std::map<std::string, std::string>>(
      text, "a new container", [](const json& object) { return TextMap(object, "Labels"); });
}

StatusOr<std::string> ParseCreated(const std::string& text) {
  return Parsed<std::string>(text, "a new container",
                             [](const json& object) { return Text(object, "Id"); });
}

std::string UnstartedContainerJson(const std::string& image) {
  // Labelled, so that one that a crash left behind can be told from others.
  const json body = {{"Image", image},
                     {"Cmd", {"true"}},
                     {"NetworkDisabled", true},
                     {"Labels", {{"drover.look", "unstarted"}}}};
  return body.dump(-1, ' ', false, json::error_handler_t::replace);
}

std::string NewContainerJson(const NewContainer& container) {
  json mounts = json::array();
  for (const ContainerMount& mount : container.mounts) {
    mounts.push_back({{"Type", mount.type},
                      {"Source", mount.type == "volume" ? mount.name : mount.source},
                      {"Target", mount.destination},
                      {"ReadOnly", true}});
  }
  json ulimits = json::array();
  for (const ContainerLimit& limit : container.ulimits) {
    ulimits.push_back({{"Name", limit.name}, {"Soft", limit.soft}, {"Hard", limit.hard}});
  }
  const json host = {{"Mounts", mounts},
                     {"NetworkMode", container.network},
                     {"Memory", container.memory_bytes},
                     {"Ulimits", ulimits},
                     {"ExtraHosts", container.extra_hosts},
                     {"Dns", container.dns},
                     {"RestartPolicy", {{"Name", "no"}}},
                     {"SecurityOpt", {"no-new-privileges"}}};
  json body = {{"Image", container.image},
               {"Env", container.environment},
               {"Labels", container.labels},
               {"HostConfig", host}};
  if (!container.user.empty()) body["User"] = container.user;
  if (!container.hostname.empty()) body["Hostname"] = container.hostname;
  return body.dump(-1, ' ', false, json::error_handler_t::replace);
}

StatusOr<EngineEvent> ParseEvent(const std::string& text) {
  return Parsed<EngineEvent>(text, "an event", [](const json& object) {
    const json& actor = Object(object, "Actor");
    EngineEvent result;
    result.type = Text(object, "Type");
    result.action = Text(object, "Action");
    result.id = Text(actor, "ID");
    result.attributes = TextMap(actor, "Attributes");
    result.time = FromUnixMillis(Number(object, "timeNano") / 1'000'000);
    return result;
  });
}

StatusOr<PullStatus> ParsePullEntry(const std::string& text) {
  try {
    const json object = json::parse(text);
    std::string error = Text(Object(object, "errorDetail"), "message");
    if (error.empty()) error = Text(object, "error");  // deprecated since API 1.48
    if (!error.empty()) return Internal(error);
    const json& detail = Object(object, "progressDetail");
    return PullStatus{Text(object, "id"), Text(object, "status"), Number(detail, "current"),
                      Number(detail, "total")};
  } catch (const json::exception& error) {
    return Internal(std::string("The Docker Engine's pull answer is not JSON: ") + error.what());
  }
}

std::string ParseErrorMessage(const std::string& text) {
  try {
    const std::string message = Text(json::parse(text), "message");
    if (!message.empty()) return message;
  } catch (const json::exception&) {
    // A proxy's page or a broken answer: its own text says most.
  }
  return text.substr(0, 500);
}

std::string FiltersJson(const std::map<std::string, std::vector<std::string>>& filters) {
  return json(filters).dump(-1, ' ', false, json::error_handler_t::replace);
}

Time ParseEngineTime(const std::string& text) {
  return std::max(ParseTime(text).value_or(Time{}), Time{});
}

}  // namespace drover::agent
