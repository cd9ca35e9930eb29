#include "agent/local/inspect.h"

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <set>
#include <sstream>
#include <vector>

#include "agent/compose/containers/container_variable.h"
#include "agent/compose/editing/traced_image.h"
#include "agent/compose/inspection/find_processes.h"
#include "agent/compose/inspection/node_runs.h"
#include "agent/compose/project/compose_environment.h"
#include "agent/compose/project/container_place.h"
#include "agent/compose/project/discovery.h"
#include "agent/compose/project/service_hooks.h"
#include "agent/compose/project/service_settings.h"
#include "agent/docker/image_reference.h"
#include "agent/local/directory_report.h"
#include "agent/local/node_services.h"
#include "agent/policy/policy.h"
#include "agent/policy/policy_file.h"
#include "common/base/files.h"
#include "common/base/words.h"
#include "common/health/dashboards_image.h"

namespace drover::agent {
namespace {

constexpr char kOpenSearchClass[] = "org.opensearch.bootstrap.OpenSearch";
constexpr Millis kProcessSearchLimit{20'000};
constexpr Millis kLongestStart{180'000};
constexpr char kListening[] = "0A";  // in /proc/PID/net/tcp
constexpr int kDefaultHttpPort = 9200;
constexpr int kFirstTransportPort = 9300;
constexpr char kLocalEngineOnly[] =
    "Docker Desktop and remote Engines are not supported, because Drover could not back up their "
    "volumes";

struct PolicyNeeds {
  std::set<std::string> roots, images;
  std::set<int> ports = {kDefaultHttpPort};

  void AddImage(const std::string& reference) {
    // A container shows an ID in place of its image's name once that tag has moved.
    if (reference.starts_with("sha256:")) return;
    const StatusOr<ImageReference> image = ParseImageReference(reference);
    if (image.ok()) images.insert(image->Repository());
  }
};

Status CheckEngine(Engine& engine, const std::string& socket, const std::string& advice) {
  const StatusOr<EngineInfo> info = engine.Info();
  if (!info.ok()) {
    return Unavailable("no Docker Engine answers at " + socket + " (" + Message(info.status()) +
                       "). Start Docker" + advice);
  }
  if (info->root_dir.starts_with("/var/snap/docker/")) {
    return FailedPrecondition(
        "the Docker Engine at " + socket +
        " is from the snap, whose confinement keeps Compose from Drover's files. Drover needs "
        "Docker from a distribution package; the snap's volumes do not move there by themselves");
  }
  if (info->root_dir.empty() || ResolvePath(info->root_dir).ok()) return OkStatus();
  return FailedPrecondition("the Docker Engine at " + socket + " keeps its volumes in " +
                            info->root_dir + ", which is not on this host. " + kLocalEngineOnly);
}

// Whether a process in the network namespace of `pid` listens on one of `ports`, or in the default
// HTTP range.
bool ListensForHttp(int64_t pid, const std::set<int>& ports) {
  for (const char* table : {"/net/tcp", "/net/tcp6"}) {
    for (const std::string& line :
         SplitLines(ReadFile("/proc/" + std::to_string(pid) + table).value_or(""))) {
      std::string number, local, remote, state;
      std::istringstream(line) >> number >> local >> remote >> state;
      const long port = std::strtol(local.c_str() + (local.find(':') + 1), nullptr, 16);
      const bool is_http = ports.contains(static_cast<int>(port)) ||
                           (port >= kDefaultHttpPort && port < kFirstTransportPort);
      if (is_http && state == kListening) return true;
    }
  }
  return false;
}

bool IsStarting(const ContainerDetail& detail, const std::set<int>& ports) {
  return detail.pid > 0 && SystemClock().Now() - detail.started_at < kLongestStart &&
         !ListensForHttp(detail.pid, ports);
}

void AddNeeds(const ProjectPlace& place, const std::string& service, const ContainerDetail& detail,
              bool is_node, PolicyNeeds& needs) {
  const StatusOr<ImageReference> image = ParseImageReference(detail.image);
  if (!is_node && !(image.ok() && image->path.ends_with("dashboards"))) return;
  needs.AddImage(detail.image);
  const std::string port_prefix = "http.port=";
  for (const std::string& entry : detail.environment) {
    if (!is_node || !entry.starts_with(port_prefix)) continue;
    const long port = std::strtol(entry.c_str() + port_prefix.size(), nullptr, 10);
    if (port > 0 && port <= UINT16_MAX) needs.ports.insert(static_cast<int>(port));
  }
  // opensearch.yml may set http.port; a published port of its default range is a sign of that.
  for (const ContainerPort& published : detail.ports) {
    const auto port = static_cast<int>(published.container_port);
    if (is_node && port > kDefaultHttpPort && port < kFirstTransportPort) needs.ports.insert(port);
  }
  const std::string directory = ResolvePath(place.working_dir).value_or(place.working_dir);
  needs.roots.insert(directory);
  // The running agent reports files that it cannot read.
  const StatusOr<ProjectFiles> files = LoadProjectFiles(place, InheritedEnvironment());
  if (!files.ok()) return;
  needs.AddImage(ResolveImage(*files, service).value_or(""));
  for (const std::string& extra : ExtraImages(*files, service)) needs.AddImage(extra);
  for (const ProjectFile& file : files->files) {
    if (!LiesUnder(file.real_path, directory)) needs.roots.insert(file.real_path);
  }
}

struct Survey {
  PolicyNeeds needs;
  std::map<std::string, std::string> projects;
  std::map<std::string, std::string> passwords;
  std::set<std::string> starting;
  std::set<std::string> with_container;  // "PROJECT/SERVICE"
  std::set<std::string> networks;        // of the nodes
  nlohmann::json nodes = nlohmann::json::array();

  void AddNode(const ProjectPlace& place, const std::string& service, const std::string& cluster,
               const DownNode& down) {
    nodes.push_back({{"project", place.name},
                     {"service", service},
                     {"cluster", cluster},
                     {"down", down.text},
                     {"failed", down.failed}});
  }

  void AddContainer(const ContainerSummary& container, const ContainerDetail& detail,
                    bool runs_node, bool none_runs, NodeRuns& runs) {
    const ProjectPlace place = PlaceOfContainer(container);
    const std::string service = Label(container.labels, kServiceLabel);
    projects.emplace(Label(container.labels, kProjectLabel),
                     Label(container.labels, kWorkingDirLabel));
    const StatusOr<ProjectFiles> files = LoadProjectFiles(place, InheritedEnvironment());
    const auto cluster = files.ok() ? ClusterOfService(*files, service) : std::nullopt;
    const bool is_node = runs_node || cluster || (!files.ok() && HasOpenSearchImage(container));
    AddNeeds(place, service, detail, is_node, needs);
    for (const ContainerNetwork& network : detail.networks) {
      if (is_node) networks.insert(network.name);
    }
    if (runs_node)
      passwords[place.name + "/" + service] = ContainerVariable(detail, kInitialAdminPassword);
    const bool is_starting = IsStarting(detail, needs.ports);
    health::NodeRun run = is_node ? runs.Read(detail, /*fresh=*/true) : health::NodeRun();
    // On the host's network and without INFO logs, nothing else shows the end of a start.
    run.started = run.started || !is_starting;
    const std::optional<DownNode> down = WhyDown(detail, run, SystemClock().Now());
    // The entrypoint may not have reached OpenSearch yet.
    if ((runs_node || (none_runs && is_node)) && is_starting && !down)
      starting.insert(container.name);
    if (with_container.insert(place.name + "/" + service).second && is_node)
      AddNode(place, service, cluster.value_or("cluster "), down.value_or(DownNode()));
  }

  void AddContainers(const std::vector<ContainerSummary>& containers, Engine& engine,
                     const std::set<std::string>& running_nodes, bool none_runs) {
    SystemClock clock;
    NodeRuns runs({&engine, &clock, "/proc"});
    for (const ContainerSummary& container : containers) {
      ContainerDetail listed;
      listed.state = container.state;
      AddContainer(container, engine.InspectContainer(container.id).value_or(listed),
                   running_nodes.contains(container.name), none_runs, runs);
    }
  }

  // One in another project may call the nodes. The agent reports only what its policy covers.
  void AddDashboardsInNetworks(const std::vector<ContainerSummary>& all, Engine& engine) {
    const auto is_shared = [this](const ContainerNetwork& one) {
      return networks.contains(one.name);
    };
    for (const ContainerSummary& container : all) {
      if (!health::IsDashboardsImage(container.image) || !IsServiceContainer(container.labels))
        continue;
      const StatusOr<ContainerDetail> detail = engine.InspectContainer(container.id);
      if (!detail.ok() || std::ranges::none_of(detail->networks, is_shared)) continue;
      AddNeeds(PlaceOfContainer(container), Label(container.labels, kServiceLabel), *detail, false,
               needs);
    }
  }

  void AddRemovedNodes(const ProjectPlace& place) {
    const StatusOr<ProjectFiles> files = LoadProjectFiles(place, InheritedEnvironment());
    if (!files.ok()) return;
    auto profiles = ServiceProfiles(*files);
    const std::set<std::string> active = ProfilesInUse(*files, {});
    for (const std::string& service : ServiceNames(*files)) {
      const std::set<std::string>& own = profiles[service];
      const bool is_enabled = own.empty() || std::ranges::find_first_of(own, active) != own.end();
      const auto cluster = ClusterOfService(*files, service);
      if (!cluster || !is_enabled || with_container.contains(place.name + "/" + service)) continue;
      projects.emplace(place.name, place.working_dir);
      AddNeeds(place, service, {}, true, needs);
      AddNode(place, service, *cluster, {"has no container"});
    }
  }
};

// The project that `path` defines, unless one in another directory has its name, and so its
// volumes.
std::optional<ProjectPlace> UnusedPlace(const std::string& path,
                                        const std::vector<ContainerSummary>& all) {
  const bool is_file = IsFile(path);
  ProjectPlace place = DefaultPlace(
      is_file ? std::filesystem::path(path).parent_path().string() : path, InheritedEnvironment());
  const bool is_taken = std::ranges::any_of(all, [&place](const ContainerSummary& one) {
    return Label(one.labels, kProjectLabel) == place.name;
  });
  if (is_taken || place.files.empty() || (is_file && std::ranges::count(place.files, path) == 0))
    return std::nullopt;
  return place;
}

struct HostContainers {
  std::unique_ptr<Engine> engine;
  std::vector<ContainerSummary> all;
  std::set<std::string> nodes;  // the names of those in which OpenSearch runs
};

// `advice` ends the error if no Engine answers.
StatusOr<HostContainers> ListHostContainers(const std::string& advice) {
  const StatusOr<std::string> socket = EngineSocketPath();
  if (!socket.ok()) return InvalidArgument(Message(socket.status()) + ". " + kLocalEngineOnly);
  std::unique_ptr<Engine> engine = MakeEngineClient(*socket);
  DROVER_RETURN_IF_ERROR(CheckEngine(*engine, *socket, advice));
  DROVER_ASSIGN_OR_RETURN(std::vector<ContainerSummary> all, engine->ListContainers({}));
  const auto found = FindProcesses(engine.get(), "/proc", kOpenSearchClass, kProcessSearchLimit);
  if (found.status().code() == StatusCode::kFailedPrecondition) {
    return FailedPrecondition("the containers of the Docker Engine at " + *socket +
                              " do not run on this host. " + kLocalEngineOnly);
  }
  DROVER_RETURN_IF_ERROR(found.status());
  std::set<std::string> nodes;
  for (const v1::FoundProcess& process : found->processes()) nodes.insert(process.container_name());
  return HostContainers{std::move(engine), std::move(all), std::move(nodes)};
}

std::vector<std::string> DeniedNeeds(const Policy& policy, const PolicyNeeds& needs) {
  std::vector<std::string> denied;
  for (const std::string& root : needs.roots) {
    if (!policy.AllowsPath(root).ok()) denied.push_back("project_roots: " + root);
  }
  for (const std::string& image : needs.images) {
    if (!policy.AllowsImage(image).ok()) denied.push_back("images: " + image);
  }
  for (const int port : needs.ports) {
    if (!policy.AllowsTunnel(static_cast<uint32_t>(port)).ok())
      denied.push_back("reach: " + std::to_string(port));
  }
  return denied;
}

}  // namespace

StatusOr<std::string> InspectDirectory(const std::string& path, bool with_passwords) {
  DROVER_ASSIGN_OR_RETURN(const std::string real_path, ResolvePath(path));
  const std::string advice =
      "; for rootless Docker or Podman, put DOCKER_HOST=unix:///PATH after sudo. ";
  DROVER_ASSIGN_OR_RETURN(const HostContainers host, ListHostContainers(advice + kLocalEngineOnly));
  const auto& [engine, all, nodes] = host;
  const DirectoryReport report = ReportDirectory(real_path, all, nodes);
  Survey survey;
  survey.AddContainers(report.containers, *engine, nodes, !report.problem.empty());
  survey.AddDashboardsInNetworks(all, *engine);
  if (!report.containers.empty()) {
    survey.AddRemovedNodes(PlaceOfContainer(report.containers.front()));
  } else if (const auto place = UnusedPlace(real_path, all);
             place && report.missing_directory.empty()) {
    survey.AddRemovedNodes(*place);
  }
  nlohmann::json document = {{"projects", survey.projects},   {"project_roots", survey.needs.roots},
                             {"images", survey.needs.images}, {"reach", survey.needs.ports},
                             {"starting", survey.starting},   {"nodes", survey.nodes},
                             {"problem", report.problem}};
  if (with_passwords) document["passwords"] = survey.passwords;
  return document.dump(2, ' ', false, nlohmann::json::error_handler_t::replace) + "\n";
}

StatusOr<std::string> InspectHost(const std::string& policy_path,
                                  const std::map<std::string, std::string>& agent) {
  DROVER_ASSIGN_OR_RETURN(const HostContainers host, ListHostContainers(""));
  Survey survey;
  survey.AddContainers(ProjectsWithNodes(host.all, host.nodes), *host.engine, host.nodes, false);
  survey.AddDashboardsInNetworks(host.all, *host.engine);
  std::map<std::string, std::string> projects;
  for (const nlohmann::json& node : survey.nodes) {
    const std::string project = node.at("project");
    projects[project] = survey.projects[project];
  }
  const PolicyNeeds needs = projects.empty() ? PolicyNeeds{{}, {}, {}} : survey.needs;
  nlohmann::json document = {{"agent", agent},
                             {"projects", projects},
                             {"images", needs.images},
                             {"project_roots", needs.roots},
                             {"reach", needs.ports}};
  std::error_code ignored;
  const auto type = std::filesystem::symlink_status(policy_path, ignored).type();
  if (type != std::filesystem::file_type::not_found) {
    document["policy"] =
        type == std::filesystem::file_type::regular ? ReadFile(policy_path).value_or("") : "";
    document["denied"] = DeniedNeeds(*PolicyFile(policy_path, 0).Current(), needs);
  }
  return document.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) + "\n";
}

}  // namespace drover::agent
