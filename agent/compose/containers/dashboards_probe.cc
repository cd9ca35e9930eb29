#include "agent/compose/containers/dashboards_probe.h"

#include <re2/re2.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <chrono>
#include <nlohmann/json.hpp>

#include "agent/compose/containers/container_variable.h"
#include "agent/compose/project/service_settings.h"
#include "agent/docker/container_http.h"
#include "agent/docker/process_tree.h"
#include "agent/registry/registry_http.h"
#include "common/base/files.h"

namespace drover::agent {
namespace {

constexpr size_t kLongestProbeAnswer = size_t{1} << 20;
constexpr size_t kMostBasePaths = 4;
constexpr char kBasePathSetting[] = "server.basePath";
constexpr char kHostsSetting[] = "opensearch.hosts";

// Dashboards replaces ${NAME} in its configuration file.
std::string ExpandConfigValue(const std::string& value, const ContainerDetail& container) {
  re2::StringPiece rest(value);
  std::string expanded;
  for (std::string before, name; RE2::Consume(&rest, R"((.*?)\$\{(\w+)\})", &before, &name);)
    expanded += before + ContainerVariable(container, name);
  return expanded.append(rest.data(), rest.size());
}

// `option` is a regular expression. Also finds the option within the script of `sh -c`.
std::vector<std::string> CommandLineValues(const std::string& process, const std::string& option) {
  std::string command = ReadFile(process + "/cmdline").value_or("");
  std::ranges::replace(command, '\0', ' ');
  const RE2 pattern(R"(\s)" + option + R"([= ]["']?([^\s"';]+))");
  re2::StringPiece rest(command);
  std::vector<std::string> values;
  for (std::string value; RE2::FindAndConsume(&rest, pattern, &value);) values.push_back(value);
  return values;
}

std::vector<std::string> DashboardsConfigFiles(const std::string& process,
                                               const ContainerDetail& container) {
  std::vector<std::string> files = CommandLineValues(process, "(?:-c|--config)");
  for (const std::string& directory :
       std::vector<std::string>{ContainerVariable(container, "OSD_PATH_CONF"), "config",
                                "/usr/share/opensearch-dashboards/config"}) {
    if (!directory.empty()) files.push_back(directory + "/opensearch_dashboards.yml");
  }
  for (std::string& file : files)
    file.insert(0, process + (file.starts_with('/') ? "/root" : "/cwd/"));
  return files;
}

std::vector<std::string> ProcessesOf(const std::string& proc, const ContainerDetail& container) {
  std::vector<std::string> processes;
  for (const auto& process :
       ReadProcessTree(proc, container).value_or(std::vector<ContainerProcess>()))
    processes.push_back(proc + "/" + std::to_string(process.pid));
  return processes;
}

// As YAML: the setting is one URL, or a list.
std::string HostsInConfigFile(const std::string& path) {
  if (!IsFile(path)) return "";
  try {
    YAML::Node config = YAML::Load(ReadFile(path).value_or(""));
    return YAML::Dump(config[kHostsSetting] ? config[kHostsSetting]
                                            : config["opensearch"]["hosts"]);
  } catch (const YAML::Exception&) {
    return "";
  }
}

// Without their credentials.
std::vector<std::string> HostsOfUrls(const std::string& urls) {
  re2::StringPiece rest(urls);
  std::vector<std::string> hosts;
  for (std::string scheme, host, port; RE2::FindAndConsume(
           &rest, R"((https?)://(?:[^\s"']*@)?([\w.-]+)(?::(\d+))?)", &scheme, &host, &port);) {
    if (port.empty()) port = scheme == "http" ? "80" : "443";
    hosts.push_back(host.append(":").append(port));
  }
  return hosts;
}

// A red Dashboards also answers 200.
ProbeResult ReadStatusAnswer(int status_code, const std::string& path, const std::string& body) {
  using Pointer = nlohmann::json::json_pointer;
  ProbeResult result{status_code, path};
  const auto answer = nlohmann::json::parse(body, nullptr, /*allow_exceptions=*/false);
  const Pointer state("/status/overall/state"), parts("/status/statuses");
  if (!answer.contains(state) || answer[state] != "red") return result;
  result.red.emplace();
  for (const auto& part : answer.contains(parts) ? answer[parts] : nlohmann::json()) {
    const bool explains = part.contains("message") && part["message"].is_string() &&
                          (!part.contains("state") || part["state"] == "red");
    if (explains && result.red->empty()) result.red = part["message"].get<std::string>();
  }
  return result;
}

StatusOr<ProbeResult> RequestStatus(const std::string& address, uint16_t port,
                                    const std::string& path, Millis timeout) {
  const auto deadline = [timeout] { return std::chrono::steady_clock::now() + timeout; };
  const auto plain = CallContainer({address, port, "GET", path}, {deadline()}, kLongestProbeAnswer);
  // Some TLS servers answer plain HTTP with 400.
  if (!plain.ok() || plain->status_code == 400) {
    const RegistryUrl url{
        .tls = true, .host = address + ":" + std::to_string(port), .target = path};
    const auto secure = SendToRegistry({.url = url, .verify = false}, deadline());
    if (secure.ok()) return ReadStatusAnswer(secure->status, path, secure->body);
    if (!plain.ok()) return secure.status();
  }
  return ReadStatusAnswer(plain->status_code, path, plain->body);
}

}  // namespace

std::vector<std::string> FindBasePaths(const std::string& proc, const ContainerDetail& container) {
  const std::vector<std::string> processes = ProcessesOf(proc, container);
  std::vector<std::string> paths;
  const auto add = [&paths](std::string path) {
    RE2::GlobalReplace(&path, R"(^["']|/*["']?$)", "");
    if (paths.size() < kMostBasePaths && RE2::FullMatch(path, "/[!-~]{1,200}") &&
        std::ranges::count(paths, path) == 0)
      paths.push_back(std::move(path));
  };
  for (const std::string& process : processes)
    std::ranges::for_each(CommandLineValues(process, R"(--server\.basePath)"), add);
  for (const char* name : {"SERVER_BASEPATH", kBasePathSetting})
    add(ContainerVariable(container, name));
  for (const std::string& process : processes) {
    for (const std::string& file : DashboardsConfigFiles(process, container))
      add(ExpandConfigValue(SettingsOfYamlFile(file)[kBasePathSetting].value, container));
  }
  return paths;
}

std::vector<std::string> FindCalledHosts(const std::string& proc,
                                         const ContainerDetail& container) {
  const std::vector<std::string> processes = ProcessesOf(proc, container);
  // The entrypoint turns these variables into the option.
  std::vector<std::string> values = {ContainerVariable(container, "OPENSEARCH_HOSTS"),
                                     ContainerVariable(container, kHostsSetting)};
  for (const std::string& process : processes) {
    for (std::string& value : CommandLineValues(process, R"(--opensearch\.hosts)"))
      values.push_back(std::move(value));
  }
  for (const std::string& process : processes) {
    for (const std::string& file : DashboardsConfigFiles(process, container))
      values.push_back(ExpandConfigValue(HostsInConfigFile(file), container));
  }
  for (const std::string& value : values) {
    if (std::vector<std::string> hosts = HostsOfUrls(value); !hosts.empty()) return hosts;
  }
  return {};
}

StatusOr<ProbeResult> ProbeDashboards(const std::string& address, uint16_t port,
                                      const std::string& path,
                                      const std::vector<std::string>& base_paths, Millis timeout) {
  DROVER_ASSIGN_OR_RETURN(ProbeResult result, RequestStatus(address, port, path, timeout));
  for (const std::string& base : base_paths) {
    if (result.status_code != 404) break;
    DROVER_ASSIGN_OR_RETURN(result, RequestStatus(address, port, base + path, timeout));
  }
  return result;
}

}  // namespace drover::agent
