#include <sys/stat.h>
#include <algorithm>
#include <set>

#include "agent/compose/containers/closing.h"
#include "agent/compose/containers/container_variable.h"
#include "agent/compose/containers/next_container.h"
#include "agent/compose/containers/path_faults.h"
#include "agent/compose/containers/stopped_folder.h"
#include "agent/compose/inspection/find_processes.h"
#include "agent/compose/inspection/host_reporter.h"
#include "agent/compose/inspection/node_facts.h"
#include "agent/compose/inspection/project_inspector.h"
#include "agent/compose/project/outcome.h"
#include "common/base/words.h"

namespace drover::agent {
namespace {

using std::chrono::steady_clock;

// Enough for some hundred containers.
constexpr Millis kSearchTimeout{20'000};
// Whoever asks waits for the whole answer.
constexpr Millis kToldAlong{3'000};
constexpr int kMaxProcesses = 20;

std::string WithHostname(const std::string& value, const std::string& hostname) {
  return Replaced(value, "${HOSTNAME}", hostname);
}

// What the policy says against running the images that the query names by the verbs that it names.
std::vector<std::string> DenialsOf(const Policy& policy, const v1::InspectProject& query) {
  std::vector<std::string> denials;
  const auto add = [&denials](const Status& status) {
    if (!status.ok()) denials.push_back(Message(status));
  };
  if (query.images().empty() && query.wanted_images().empty()) return denials;
  const std::vector<std::string> asked(query.verbs().begin(), query.verbs().end());
  const std::vector<std::string> upgrade = {"PullImage", "SetImage", "StopService", "UpService"};
  for (const std::string& verb : asked.empty() ? upgrade : asked) add(policy.AllowsVerb(verb));
  std::set<std::string> images(query.images().begin(), query.images().end());
  for (const v1::WantedImage& wanted : query.wanted_images()) images.insert(wanted.image());
  for (const std::string& image : images) add(MayInspectImage(policy, query.project(), image));
  return denials;
}

bool AsksAboutVolume(const v1::InspectProject& query, const std::string& service) {
  const auto names_it = [&service](const auto& planned) { return planned.service() == service; };
  return std::ranges::any_of(query.planned_backups(), names_it) ||
         std::ranges::any_of(query.planned_restores(), names_it);
}

}  // namespace

// Values of the wanted variables, in the configuration or else in the container.
void ProjectInspector::AddEnvironment(const v1::InspectProject& query, const ResolvedService* next,
                                      const StatusOr<ContainerDetail>& container,
                                      v1::Service* service) {
  for (const std::string& key : query.environment_keys()) {
    std::string value;
    if (next != nullptr && next->environment.count(key) > 0) {
      value = next->environment.at(key);
    } else if (container.ok()) {
      value = ContainerVariable(*container, key);
    }
    // Each container has a variable of that name, and the server puts it in.
    if (container.ok()) value = WithHostname(value, container->hostname);
    if (!value.empty()) (*service->mutable_environment())[key] = ValidUtf8(value);
    if (!container.ok()) continue;
    const std::string running =
        WithHostname(ContainerVariable(*container, key), container->hostname);
    if (running != value) (*service->mutable_running_environment())[key] = ValidUtf8(running);
  }
  for (const std::string& name : query.variable_names()) {
    std::string value;
    if (next == nullptr) {
      if (container.ok()) value = ContainerVariable(*container, name);
    } else if (const auto it = next->environment.find(name); it != next->environment.end()) {
      value = it->second;
    }
    if (!value.empty()) service->add_set_variables(name);
  }
}

// Containers are told also where the configuration does not resolve: they can be started as they
// are.
StatusOr<v1::Project> ProjectInspector::InspectProject(const v1::InspectProject& query,
                                                       Millis limit) {
  const HostScan scan = parts_.catalog->Scan();
  // The controller rests on it that a service without a container here has none.
  DROVER_RETURN_IF_ERROR(scan.engine);
  DROVER_ASSIGN_OR_RETURN(const ProjectPlace place, ProjectCatalog::Find(scan, query.project()));
  RunOptions options;
  options.deadline = steady_clock::now() + limit;
  using Config = std::shared_ptr<const ResolvedConfig>;
  const ProjectView view = parts_.catalog->View(
      scan, place, [&](const ProjectPlace& way, const ProjectFiles& files) -> StatusOr<Config> {
        DROVER_ASSIGN_OR_RETURN(ResolvedConfig config,
                                parts_.catalog->ResolveAfresh(way, files, options));
        return std::make_shared<const ResolvedConfig>(std::move(config));
      });
  v1::Project project =
      DescribeProject(parts_.engine, scan, place, view, parts_.runs, /*fresh=*/true);
  for (const v1::Service& service : project.services()) {
    if (service.has_container() || !scan.ContainerOf(place.name, service.name())) continue;
    return VerbError(
        v1::OPERATION_ERROR_CODE_ENGINE_DOWN,
        "The Engine lists a container of " + service.name() + " but cannot inspect it; try again");
  }
  // They rest on the files alone, and say most where Compose refuses those.
  parts_.edits->AddEdits(query, scan, view, &project);
  if (!view.error.ok()) return project;
  AddComposeCommands(parts_.compose, view, &project);
  for (const std::string& denial : DenialsOf(*parts_.policy->Current(), query)) {
    project.add_denials(denial);
  }
  project.set_denied_by_policy(!project.denials().empty());
  if (query.wanted_images().empty()) parts_.edits->AddEditDenials(query, view, &project);
  parts_.images->AddImages(query, &project);
  for (v1::Service& service : *project.mutable_services()) {
    AddServiceFacts(query, scan, view, &service);
    const auto& compared = query.compared_services();
    if (service.has_container() &&
        std::count(compared.begin(), compared.end(), service.name()) > 0) {
      parts_.comparer->Compare(query, view, options, &service);
      for (const char* verb : {"RestoreVolume", "CopyVolume"}) {
        const Status allowed = parts_.policy->Current()->AllowsVerb(verb);
        if (!allowed.ok() && service.has_comparison())
          service.mutable_comparison()->set_return_obstacle(Message(allowed));
      }
    }
  }
  return project;
}

void ProjectInspector::AddContainerFacts(const v1::InspectProject& query,
                                         v1::Container* container) {
  if (!query.processes()) return;
  const StatusOr<ImageDetail> image = container->image_id().empty()
                                          ? NotFound("no image")
                                          : parts_.engine->InspectImage(container->image_id());
  if (image.ok()) container->set_image_bytes(image->bytes);
  if (container->state() != "running") return;
  const auto processes = parts_.engine->ListProcesses(container->id());
  if (!processes.ok()) return;
  for (const ContainerProcess& process : *processes) {
    if (container->processes_size() >= kMaxProcesses) break;
    v1::Process* entry = container->add_processes();
    entry->set_pid(process.pid);
    const bool inside = std::any_of(processes->begin(), processes->end(),
                                    [&](const auto& other) { return other.pid == process.parent; });
    entry->set_parent(inside ? process.parent : 0);
    entry->set_program(ValidUtf8(process.name));
  }
}

void ProjectInspector::AddNodeFacts(const v1::InspectProject& query, const ReadWay& way,
                                    const NodeService& node, v1::Service* service) {
  if (std::ranges::count(query.diagnosed_services(), node.name) > 0) {
    v1::NodeFacts& facts = *service->mutable_node();
    facts = ReadNodeFacts(parts_.engine, parts_.proc, node);
    for (const std::string& word : ComposeCommandOf(parts_.compose, way.place))
      facts.add_compose(word);
    if (node.container) {
      const std::string held =
          PlaceOf(parts_.mounts->Of(*node.container).mounts, facts.data_path());
      if (held != PlaceOf(node.container->mounts, facts.data_path()))
        facts.set_mounted_directory(ValidUtf8(held));
    }
  }
  AddFaultsOfErrors(parts_.engine, query, node, service);
  if (!node.container || std::ranges::count(query.compared_services(), node.name) == 0) return;
  AddLostMounts(parts_.proc, *node.container, node.config.mounts, service->mutable_path_faults());
  AddNextCertificates(parts_.engine, node, service->mutable_comparison());
}

void ProjectInspector::AddServiceFacts(const v1::InspectProject& query, const HostScan& scan,
                                       const ProjectView& view, v1::Service* service) {
  StatusOr<ContainerDetail> container = NotFound("no container");
  if (service->has_container()) {
    AddContainerFacts(query, service->mutable_container());
    for (v1::Mount& mount : *service->mutable_container()->mutable_mounts()) {
      if (struct stat about{}; ::stat(mount.source().c_str(), &about) == 0)
        mount.set_device(about.st_dev);
    }
    container = parts_.engine->InspectContainer(service->container().id());
  }
  const auto config = view.services.find(service->name());
  const bool resolved = config != view.services.end();
  AddEnvironment(query, resolved ? &config->second->services.at(service->name()) : nullptr,
                 container, service);
  service->set_containers(scan.CountOf(query.project(), service->name()));
  service->set_return_backup(parts_.return_backup(query.project(), service->name()));
  if (!resolved) return;
  const ReadWay* way = WayOf(view.ways, service->name());
  const ResolvedService& next = config->second->services.at(service->name());
  if (way != nullptr) {
    AddNodeFacts(query, *way,
                 {service->name(), next, *way->files,
                  container.ok() ? std::optional(*container) : std::nullopt},
                 service);
  }
  if (container.ok()) container->mounts = parts_.mounts->Of(*container).mounts;
  if (way != nullptr && AsksAboutVolume(query, service->name())) {
    const ContainerDetail mounted = container.value_or(ConfiguredContainer(service->name(), next));
    parts_.preview_volumes(query, mounted,
                           DataPathOf(parts_.engine, {service->name(), next, *way->files, mounted}),
                           service);
  }
  if (!container.ok()) return;
  for (v1::Difference& difference :
       DifferencesOf(*container, service->name(), *config->second, parts_.engine)) {
    *service->add_differences() = std::move(difference);
  }
  DropDifferencesOfClosing(*container, service);
}

// A project that is not told along says why once it is asked for.
StatusOr<v1::FoundProcesses> ProjectInspector::Search(const v1::FindProcesses& query) {
  DROVER_ASSIGN_OR_RETURN(v1::FoundProcesses found,
                          FindProcesses(parts_.engine, parts_.proc, query.text(), kSearchTimeout));
  if (query.environment_keys().empty()) return found;
  std::set<std::string> projects;
  for (const v1::FoundProcess& process : found.processes()) {
    if (!process.project().empty() && process.stack().empty()) projects.insert(process.project());
  }
  v1::InspectProject question;
  *question.mutable_environment_keys() = query.environment_keys();
  const auto end = steady_clock::now() + kToldAlong;
  for (const std::string& name : projects) {
    const auto left = std::chrono::duration_cast<Millis>(end - steady_clock::now());
    if (left <= Millis(0)) break;
    question.set_project(name);
    StatusOr<v1::Project> project = InspectProject(question, left);
    if (project.ok() && project->error().empty()) *found.add_projects() = *std::move(project);
  }
  return found;
}

}  // namespace drover::agent
