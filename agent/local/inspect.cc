#include "agent/local/inspect.h"

#include <cstdint>
#include <cstdlib>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <set>
#include <sstream>
#include <vector>

#include "agent/compose/editing/traced_image.h"
#include "agent/compose/inspection/find_processes.h"
#include "agent/compose/project/compose_environment.h"
#include "agent/compose/project/container_place.h"
#include "agent/compose/project/discovery.h"
#include "agent/docker/image_reference.h"
#include "agent/local/directory_report.h"
#include "agent/policy/policy.h"
#include "common/base/files.h"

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

Status CheckEngine(Engine& engine, const std::string& socket) {
  const StatusOr<EngineInfo> info = engine.Info();
  if (!info.ok()) {
    return Unavailable("no Docker Engine answers at " + socket + " (" + Message(info.status()) +
                       "). Start Docker; for rootless Docker or Podman, put "
                       "DOCKER_HOST=unix:///PATH after sudo. " +
                       kLocalEngineOnly);
  }
  if (info->root_dir.empty() || ResolvePath(info->root_dir).ok()) return OkStatus();
  return FailedPrecondition("the Docker Engine at " + socket + " keeps its volumes in " +
                            info->root_dir + ", which is not on this host. " + kLocalEngineOnly);
}

// Whether a process in the network namespace of `pid` listens on one of `ports`, or in the default
// HTTP range.
bool ListensForHttp(int64_t pid, const std::set<int>& ports) {
  for (const char* table : {"/net/tcp", "/net/tcp6"}) {
    std::istringstream lines(ReadFile("/proc/" + std::to_string(pid) + table).value_or(""));
    for (std::string line; std::getline(lines, line);) {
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

void AddNeeds(const ContainerSummary& container, const ContainerDetail& detail, bool is_node,
              PolicyNeeds& needs) {
  const ProjectPlace place = PlaceOfContainer(container);
  const std::string service = Label(container.labels, kServiceLabel);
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
  for (const ProjectFile& file : files->files) {
    if (!LiesUnder(file.real_path, directory)) needs.roots.insert(file.real_path);
  }
}

}  // namespace

StatusOr<std::string> InspectDirectory(const std::string& path) {
  DROVER_ASSIGN_OR_RETURN(const std::string real_path, ResolvePath(path));
  const StatusOr<std::string> socket = EngineSocketPath();
  if (!socket.ok()) return InvalidArgument(Message(socket.status()) + ". " + kLocalEngineOnly);
  const std::unique_ptr<Engine> engine = MakeEngineClient(*socket);
  DROVER_RETURN_IF_ERROR(CheckEngine(*engine, *socket));
  DROVER_ASSIGN_OR_RETURN(const std::vector<ContainerSummary> all, engine->ListContainers({}));
  const auto found = FindProcesses(engine.get(), "/proc", kOpenSearchClass, kProcessSearchLimit);
  if (found.status().code() == StatusCode::kFailedPrecondition) {
    return FailedPrecondition("the containers of the Docker Engine at " + *socket +
                              " do not run on this host. " + kLocalEngineOnly);
  }
  DROVER_RETURN_IF_ERROR(found.status());
  std::set<std::string> nodes;
  for (const v1::FoundProcess& process : found->processes()) nodes.insert(process.container_name());

  const DirectoryReport report = ReportDirectory(real_path, all, nodes);
  PolicyNeeds needs;
  std::map<std::string, std::string> projects;
  std::set<std::string> starting;
  for (const ContainerSummary& container : report.containers) {
    projects.emplace(Label(container.labels, kProjectLabel),
                     Label(container.labels, kWorkingDirLabel));
    const bool is_node = nodes.contains(container.name);
    const ContainerDetail detail =
        engine->InspectContainer(container.id).value_or(ContainerDetail());
    AddNeeds(container, detail, is_node, needs);
    // The entrypoint may not have reached OpenSearch yet.
    const bool may_be_node = is_node || (!report.problem.empty() && HasOpenSearchImage(container));
    if (may_be_node && IsStarting(detail, needs.ports)) starting.insert(container.name);
  }
  const nlohmann::json document = {{"projects", projects},   {"project_roots", needs.roots},
                                   {"images", needs.images}, {"reach", needs.ports},
                                   {"starting", starting},   {"problem", report.problem}};
  return document.dump(2, ' ', false, nlohmann::json::error_handler_t::replace) + "\n";
}

}  // namespace drover::agent
