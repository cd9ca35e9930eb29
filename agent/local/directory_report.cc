#include "agent/local/directory_report.h"

#include <algorithm>
#include <cstddef>
#include <filesystem>
#include <functional>
#include <system_error>

#include "agent/compose/project/compose_environment.h"
#include "agent/compose/project/container_place.h"
#include "agent/compose/project/discovery.h"
#include "agent/docker/image_reference.h"
#include "agent/policy/policy.h"
#include "common/base/data_node.h"
#include "common/base/files.h"
#include "common/base/words.h"

namespace drover::agent {
namespace {

namespace fs = std::filesystem;
using Containers = std::vector<ContainerSummary>;

constexpr std::ptrdiff_t kDeepestSubdirectory = 3;

std::string RealPath(const std::string& path) { return ResolvePath(path).value_or(path); }

std::ptrdiff_t Depth(const std::string& path) { return std::ranges::count(path, '/'); }

// /, /srv and /home/ops hold unrelated projects.
bool IsSystemDirectory(const std::string& path) {
  return Depth(path) <= 1 || fs::path(path).parent_path() == "/home";
}

bool StartedFrom(const ProjectPlace& place, const std::string& path) {
  std::vector<std::string> files = place.files;
  files.insert(files.end(), place.env_files.begin(), place.env_files.end());
  return RealPath(place.working_dir) == path ||
         std::ranges::any_of(files, [&](const std::string& file) {
           const fs::path real = RealPath(file);
           return real == path || real.parent_path() == path ||
                  RealPath(fs::path(file).parent_path()) == path;
         });
}

bool StartedBelow(const ProjectPlace& place, const std::string& path) {
  const std::string directory = RealPath(place.working_dir);
  return LiesUnder(directory, path) && Depth(directory) - Depth(path) <= kDeepestSubdirectory;
}

// All containers of the projects of which one container matches.
Containers ProjectsWhere(const Containers& all,
                         const std::function<bool(const ProjectPlace&)>& matches) {
  std::set<std::string> projects;
  for (const ContainerSummary& container : all) {
    const ProjectPlace place = PlaceOfContainer(container);
    if (!place.working_dir.empty() && matches(place)) projects.insert(place.name);
  }
  Containers chosen = all;
  std::erase_if(chosen, [&](const ContainerSummary& container) {
    return !IsServiceContainer(container.labels) ||
           !projects.contains(Label(container.labels, kProjectLabel));
  });
  return chosen;
}

bool HasComposeFile(const std::string& path) {
  if (IsFile(path)) return ReadFile(path).value_or("").find("services:") != std::string::npos;
  std::error_code error;
  for (fs::directory_iterator it(path, error), end; !error && it != end; it.increment(error)) {
    const fs::path& file = it->path();
    const bool yaml = file.extension() == ".yml" || file.extension() == ".yaml";
    if (yaml && IsFile(file) && HasComposeFile(file)) return true;
  }
  return false;
}

std::string WhyNoNode(const std::string& path, const Containers& containers) {
  if (containers.empty()) {
    return HasComposeFile(path)
               ? "no container was started from the Compose files in " + path +
                     ". If the project needs options such as -f or -p, run Compose with them and "
                     "up --no-start, which starts nothing, and try again"
               : "there is no Compose project in " + path +
                     ": run this in the directory of the project's Compose file";
  }
  const std::string project = Label(containers.front().labels, kProjectLabel);
  if (const auto other = std::ranges::find_if(containers, HasElasticsearchImage);
      other != containers.end() && std::ranges::none_of(containers, HasOpenSearchImage)) {
    return "the service " + Label(other->labels, kServiceLabel) + " is Elasticsearch (" +
           other->image + "), which Drover does not migrate; see OpenSearch's Migration Assistant";
  }
  std::set<std::string> stopped;
  for (const ContainerSummary& container : containers) {
    if (container.state == "paused" && HasOpenSearchImage(container)) {
      return "the service " + Label(container.labels, kServiceLabel) +
             " is paused; to let it run: docker unpause " + container.id.substr(0, 12);
    }
    if (container.state != "running") stopped.insert(Label(container.labels, kServiceLabel));
  }
  if (stopped.empty()) {
    return "no container of project " + project + " in " + path +
           " runs OpenSearch; if a node is still starting, wait and try again";
  }
  return "OpenSearch is not running in project " + project +
         " (not running: " + Joined({stopped.begin(), stopped.end()}, ", ") + ")";
}

// Where a running node was started, if that is not on this host. One named like `folder` comes
// first.
std::string MissingDirectory(const std::string& folder, const Containers& all,
                             const std::set<std::string>& nodes) {
  std::string found;
  for (const ContainerSummary& container : all) {
    const std::string directory = Label(container.labels, kWorkingDirLabel);
    std::error_code ignored;
    if (!nodes.contains(container.name) || directory.empty() || fs::exists(directory, ignored))
      continue;
    if (found.empty() || fs::path(directory).filename() == fs::path(folder).filename())
      found = directory;
  }
  return found;
}

// Compose would take a moved project for a new one, and give it empty volumes.
std::string WhyMoved(const std::string& folder, const std::string& missing) {
  return "OpenSearch runs in a project that was started in " + missing +
         ", which does not exist on this host: it was moved, or a tool such as Portainer has it in "
         "its own container. Do not start the project a second time. If " +
         folder + " has its files, link it there as root, and try again:\n  mkdir -p " +
         ShellWord(fs::path(missing).parent_path()) + " && ln -sT " + ShellWord(folder) + " " +
         ShellWord(missing);
}

// Empty unless Compose would take the containers of another directory for those of `path`.
std::string WhyNameIsTaken(const std::string& path, const std::string& folder,
                           const Containers& all) {
  const ProjectPlace place = DefaultPlace(folder, InheritedEnvironment());
  const std::string name =
      place.files.empty() ? NormalizeProjectName(fs::path(folder).filename()) : place.name;
  for (const ContainerSummary& container : all) {
    const std::string other = Label(container.labels, kWorkingDirLabel);
    if (Label(container.labels, kProjectLabel) != name || other.empty() ||
        RealPath(other) == folder)
      continue;
    return path + " has the same Compose project name, " + name + ", as the project in " + other +
           ". Any docker compose up or down here replaces or removes that project's containers. To "
           "work on that project, run Drover in its directory. To run a copy, first set another "
           "COMPOSE_PROJECT_NAME in " +
           folder +
           "/.env, and give it other ports. Also change any container_name, volume name or "
           "absolute data path";
  }
  return "";
}

std::string WhereNodesRun(const Containers& all, const std::set<std::string>& nodes) {
  std::set<std::string> places;
  for (const ContainerSummary& container : all) {
    if (!nodes.contains(container.name)) continue;
    const std::string directory = Label(container.labels, kWorkingDirLabel);
    const std::string stack = Label(container.labels, kStackLabel);
    places.insert(!stack.empty()      ? "the Swarm stack " + stack + " (not supported)"
                  : directory.empty() ? "container " + container.name + " (not created by Compose)"
                                      : "the project in " + directory);
  }
  if (places.empty()) return "";
  return "\nOn this host, OpenSearch runs in " + ListInWords({places.begin(), places.end()});
}

}  // namespace

bool HasOpenSearchImage(const ContainerSummary& container) {
  const StatusOr<ImageReference> image = ParseImageReference(container.image);
  return image.ok() && (image->path.ends_with("opensearch") || image->path.ends_with("indexer"));
}

bool HasElasticsearchImage(const ContainerSummary& container) {
  const StatusOr<ImageReference> image = ParseImageReference(container.image);
  return image.ok() &&
         (image->path.ends_with("elasticsearch") || image->path.ends_with("elasticsearch-oss"));
}

DirectoryReport ReportDirectory(const std::string& path, const Containers& containers,
                                const std::set<std::string>& nodes) {
  const auto is_node = [&](const ContainerSummary& one) { return nodes.contains(one.name); };
  const auto may_be_node = [&](const auto& one) { return is_node(one) || HasOpenSearchImage(one); };
  DirectoryReport report;
  Containers& chosen = report.containers;
  chosen = ProjectsWhere(containers, [&](const auto& place) { return StartedFrom(place, path); });
  // If the directory's own project is down, another one below it was probably not meant.
  const bool is_own =
      chosen.empty() ? !DefaultFiles(path).empty() : std::ranges::any_of(chosen, may_be_node);
  if (!is_own && !IsSystemDirectory(path)) {
    Containers below =
        ProjectsWhere(containers, [&](const auto& place) { return StartedBelow(place, path); });
    if (std::ranges::any_of(below, may_be_node)) chosen = std::move(below);
  }
  if (std::ranges::none_of(chosen, is_node)) {
    const std::string folder = IsFile(path) ? fs::path(path).parent_path().string() : path;
    if (chosen.empty() && HasComposeFile(path))
      report.missing_directory = MissingDirectory(folder, containers, nodes);
    report.problem = report.missing_directory.empty()
                         ? WhyNoNode(path, chosen) + WhereNodesRun(containers, nodes)
                         : WhyMoved(folder, report.missing_directory);
    if (chosen.empty() && HasComposeFile(path) && report.missing_directory.empty()) {
      if (std::string taken = WhyNameIsTaken(path, folder, containers); !taken.empty())
        report.problem = std::move(taken);
    }
  }
  const auto is_data_node = [](const ContainerSummary& one) {
    const StatusOr<ImageReference> image = ParseImageReference(one.image);
    return image.ok() && image->path.ends_with(kDataNodeImage);
  };
  const auto is_other_node = [&](const auto& one) { return is_node(one) && !is_data_node(one); };
  if (std::ranges::any_of(chosen, is_data_node) && std::ranges::none_of(chosen, is_other_node))
    report.problem = kDataNodeRefusal;
  return report;
}

Containers ProjectsWithNodes(const Containers& containers, const std::set<std::string>& nodes) {
  std::set<std::string> projects;
  for (const ContainerSummary& one : containers) {
    if (nodes.contains(one.name) || HasOpenSearchImage(one))
      projects.insert(Label(one.labels, kProjectLabel));
  }
  return ProjectsWhere(containers,
                       [&](const auto& place) { return projects.contains(place.name); });
}

}  // namespace drover::agent
