#include "agent/compose/project/discovery.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <set>
#include <system_error>

#include "agent/compose/project/container_place.h"
#include "common/base/files.h"
#include "common/base/words.h"

namespace drover::agent {
namespace {

namespace fs = std::filesystem;

constexpr int kFolderDepth = 3;
constexpr size_t kMaxFolders = 5000;
constexpr size_t kMaxProjects = 200;
constexpr size_t kMaxEnvFile = 1024 * 1024;

// Compose's own order of preference.
constexpr const char* kFileNames[] = {"compose.yaml", "compose.yml", "docker-compose.yml",
                                      "docker-compose.yaml"};
constexpr const char* kOverrideNames[] = {"compose.override.yml", "compose.override.yaml",
                                          "docker-compose.override.yml",
                                          "docker-compose.override.yaml"};

std::vector<std::string> AbsoluteAll(const std::string& folder,
                                     const std::vector<std::string>& paths) {
  std::vector<std::string> result;
  for (const std::string& path : paths) {
    result.push_back(!path.empty() && path[0] == '/' ? path : folder + "/" + path);
  }
  return result;
}

// The value of a COMPOSE_… setting in the environment or in the folder's `.env`.
std::string Setting(const Variables& variables, const std::string& name) {
  const auto value = variables.Find(name);
  return value.ok() && *value ? (*value)->text : "";
}

// The last top-level `name:` of the files, where it is a plain text; empty otherwise.
std::string WrittenName(const std::vector<std::string>& files, const Variables& variables) {
  std::string result;
  for (const std::string& path : files) {
    const StatusOr<std::string> text = ReadFile(path);
    if (!text.ok() || text->find("name") == std::string::npos) continue;
    try {
      const YAML::Node root = YAML::Load(*text);
      if (!root.IsMap() || !root["name"].IsDefined() || !root["name"].IsScalar()) continue;
      const auto name =
          variables.Interpolate(TracedText::Of(root["name"].Scalar(), ByteOrigin::kFixed, 0));
      if (name.ok() && !name->text.empty()) result = name->text;
    } catch (const YAML::Exception&) {
      // Reported when the project's files are loaded.
    }
  }
  return result;
}

ProjectPlace PlaceOfFolder(const std::string& folder, const Variables::Environment& environment) {
  Variables variables(environment);
  const StatusOr<std::string> env_text = ReadFile(folder + "/.env", kMaxEnvFile);
  if (env_text.ok()) variables.AddFile(*env_text, ByteOrigin::kFixed);
  ProjectPlace place;
  place.working_dir = folder;
  const std::string chosen = Setting(variables, "COMPOSE_FILE");
  if (!chosen.empty()) {
    const std::string separator = Setting(variables, "COMPOSE_PATH_SEPARATOR");
    place.files = AbsoluteAll(folder, Split(chosen, separator.empty() ? ':' : separator[0]));
  } else {
    place.files = DefaultFiles(folder);
  }
  place.name = Setting(variables, "COMPOSE_PROJECT_NAME");
  if (place.name.empty()) place.name = WrittenName(place.files, variables);
  if (place.name.empty()) {
    place.name = NormalizeProjectName(fs::path(folder).filename().string());
  }
  return place;
}

// Why Drover leaves the folder of a running project alone; empty where it does not.
std::string NotOurs(const Policy& policy, const ProjectPlace& place) {
  const std::string runs = "The project " + place.name + " runs here, but its directory " +
                           place.working_dir + " is not ";
  if (!ResolvePath(place.working_dir).ok()) {
    return runs +
           "on this host; to manage it with Drover, start it from a local directory under "
           "project_roots";
  }
  const Status allowed = policy.AllowsPath(place.working_dir);
  return allowed.ok() ? "" : runs + "under project_roots: " + Message(allowed);
}

class Finder {
 public:
  Finder(const Policy& policy, const Variables::Environment& environment)
      : policy_(policy), environment_(environment), roots_(policy.ResolvedRoots()) {}

  void Containers(const std::vector<ContainerSummary>& containers) {
    std::map<std::string, std::vector<ProjectPlace>> by_project;
    for (const ContainerSummary& container : containers) {
      const std::string stack = Label(container.labels, kStackLabel);
      if (!stack.empty()) Stack(stack);
      const std::string name = Label(container.labels, kProjectLabel);
      if (name.empty() || Label(container.labels, kWorkingDirLabel).empty()) continue;
      if (Label(container.labels, kOneOffLabel) == "True") continue;
      by_project[name].push_back(Taken(container));
    }
    for (auto& [name, places] : by_project) {
      // A neighbour whose files are gone stops nobody else.
      const auto usable = std::find_if(places.begin(), places.end(),
                                       [](const auto& place) { return place.error.empty(); });
      Add(usable == places.end() ? places[0] : *usable);
      running_.insert(name);
    }
    for (auto& [key, place] : found_.services) place.services = with_container_[key.first];
    for (ProjectPlace& place : found_.projects) place.services = with_container_[place.name];
  }

  void Folders() {
    for (const std::string& root : roots_) Walk(root, 0);
  }

  Discovered Result() {
    std::vector<ProjectPlace>& places = found_.projects;
    std::stable_sort(places.begin(), places.end(), [](const auto& a, const auto& b) {
      return a.ours != b.ours ? a.ours : a.name < b.name;
    });
    for (size_t i = 1; i < places.size(); ++i) {
      if (places[i].name != places[i - 1].name || !places[i].error.empty()) continue;
      places[i].error = "The projects in " + places[i - 1].working_dir + " and " +
                        places[i].working_dir + " have the same name " + places[i].name +
                        "; rename one of them (name: or COMPOSE_PROJECT_NAME)";
    }
    if (places.size() > kMaxProjects) places.resize(kMaxProjects);
    return std::move(found_);
  }

 private:
  void Stack(const std::string& name) {
    if (!running_.insert(name).second) return;
    ProjectPlace place;
    place.name = name;
    place.ours = false;
    place.error = name + " runs as a Swarm stack (" + kStackLabel + "=" + name +
                  "); Drover does not upgrade those";
    found_.projects.push_back(std::move(place));
  }

  // The place of a container; its service has it as well, where all its containers agree.
  ProjectPlace Taken(const ContainerSummary& container) {
    ProjectPlace place = PlaceOfContainer(container);
    const std::string not_ours = NotOurs(policy_, place);
    if (!not_ours.empty()) {
      place.ours = false;
      place.error = not_ours;
    } else if (const StatusOr<std::string> folder = ResolvePath(place.working_dir); folder.ok()) {
      taken_.insert(*folder);
    }
    const std::string service = Label(container.labels, kServiceLabel);
    if (service.empty()) return place;
    with_container_[place.name].insert(service);
    const auto [it, first] = found_.services.emplace(std::pair(place.name, service), place);
    names_.emplace(container.id, container.name);
    if (!first && it->second.error.empty() && !SameFiles(it->second, place)) {
      it->second.error =
          "The containers " + names_[it->second.container] + " and " + container.name + " of " +
          service + " were started in different directories or with different files; recreate " +
          service + " from the correct files. Drover cannot manage it until then";
    }
    return place;
  }

  void Add(ProjectPlace place) {
    if (!place.error.empty()) {
      // Said already.
    } else if (!IsProjectName(place.name)) {
      place.error = "The project in " + place.working_dir + " has a name that Compose would not " +
                    "allow; set name: in its file";
    } else if (place.files.empty()) {
      place.error = "There is no Compose file in " + place.working_dir;
    }
    found_.projects.push_back(std::move(place));
  }

  void Walk(const std::string& folder, int depth) {
    if (++folders_ > kMaxFolders) return;
    if (taken_.count(folder) == 0 && !DefaultFiles(folder).empty()) {
      taken_.insert(folder);
      ProjectPlace place = PlaceOfFolder(folder, environment_);
      // A copy of a project's folder is no rival of the one that runs.
      if (running_.count(place.name) == 0) Add(std::move(place));
    }
    if (depth >= kFolderDepth) return;
    std::error_code error;
    std::vector<std::string> below;
    for (fs::directory_iterator it(folder, error), end; !error && it != end; it.increment(error)) {
      std::error_code ignored;
      if (it->is_symlink(ignored) || !it->is_directory(ignored)) continue;
      if (it->path().filename().string()[0] == '.') continue;
      below.push_back(it->path().string());
    }
    std::sort(below.begin(), below.end());
    for (const std::string& next : below) Walk(next, depth + 1);
  }

  const Policy& policy_;
  const Variables::Environment& environment_;
  const std::vector<std::string> roots_;
  Discovered found_;
  std::set<std::string> running_;  // names of projects and stacks that have a container
  std::map<std::string, std::set<std::string>> with_container_;  // services by project
  std::map<std::string, std::string> names_;                     // containers' by id
  std::set<std::string> taken_;                                  // folders, links resolved
  size_t folders_ = 0;
};

}  // namespace

std::string Label(const std::map<std::string, std::string>& labels, const std::string& name) {
  const auto it = labels.find(name);
  return it == labels.end() ? "" : it->second;
}

std::string NormalizeProjectName(const std::string& text) {
  std::string result;
  for (const char lower : Lower(text)) {
    const bool kept = (lower >= 'a' && lower <= 'z') || (lower >= '0' && lower <= '9') ||
                      lower == '-' || lower == '_';
    if (kept && !(result.empty() && (lower == '-' || lower == '_'))) result += lower;
  }
  return result;
}

Discovered DiscoverProjects(const Policy& policy, const std::vector<ContainerSummary>& containers,
                            const Variables::Environment& environment) {
  Finder finder(policy, environment);
  finder.Containers(containers);
  finder.Folders();
  return finder.Result();
}

ProjectPlace DefaultPlace(const std::string& folder, const Variables::Environment& environment) {
  return PlaceOfFolder(folder, environment);
}

std::vector<std::string> DefaultFiles(const std::string& folder) {
  std::vector<std::string> result;
  for (const char* name : kFileNames) {
    if (!IsFile(folder + "/" + name)) continue;
    result.push_back(folder + "/" + name);
    break;
  }
  if (result.empty()) return result;
  for (const char* name : kOverrideNames) {
    if (!IsFile(folder + "/" + name)) continue;
    result.push_back(folder + "/" + name);
    break;
  }
  return result;
}

}  // namespace drover::agent
