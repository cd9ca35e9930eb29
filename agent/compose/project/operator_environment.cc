#include "agent/compose/project/operator_environment.h"

#include <filesystem>
#include <map>
#include <set>
#include <system_error>

#include "agent/compose/project/compose_environment.h"
#include "agent/compose/project/yaml_lookup.h"
#include "agent/policy/policy.h"

namespace drover::agent {
namespace {

// Stand for HOME and PWD while their places in the file are looked for; no file has such a name.
constexpr char kHomeMark[] = "/\x01home";
constexpr char kFolderMark[] = "/\x01pwd";
constexpr uid_t kFirstPerson = 1000;

// One entry of `volumes:` as {folder in the container, its source}.
std::pair<std::string, std::string> MountOf(const YAML::Node& entry, const Variables& variables,
                                            const Variables::Environment& environment,
                                            std::set<std::string>* unset) {
  const auto resolved = [&](const YAML::Node& node) -> std::string {
    if (!node.IsDefined() || !node.IsScalar()) return "";
    const auto text =
        variables.Interpolate(TracedText::Of(node.Scalar(), ByteOrigin::kFixed, 0), unset);
    return text.ok() ? text->text : "";
  };
  std::string source;
  std::string target;
  if (entry.IsMap()) {
    source = resolved(Merged(entry, "source"));
    target = resolved(Merged(entry, "target"));
  } else {
    const std::string text = resolved(entry);
    const size_t colon = text.find(':');
    if (colon == std::string::npos) return {};
    source = text.substr(0, colon);
    target = text.substr(colon + 1, text.find(':', colon + 1) - colon - 1);
  }
  return {CleanPath(target), CleanPath(WithHome(source, environment))};
}

struct WrittenMount {
  std::string source;
  std::set<std::string> unset;  // variables in it that no file sets
};

// Of each folder in the service's container, where the files take it from.
std::map<std::string, WrittenMount> WrittenMounts(const ProjectFiles& files,
                                                  const std::string& service,
                                                  const Variables::Environment& environment) {
  std::map<std::string, WrittenMount> result;
  for (const FileGroup& group : files.groups) {
    for (const ComposeDocument& document : group.documents) {
      const std::vector<ServiceDefinition> chain = DefinitionsOf(files, document, service);
      // What extends wins over what it extends.
      for (auto it = chain.rbegin(); it != chain.rend(); ++it) {
        const YAML::Node volumes = Merged(it->node, "volumes");
        if (!volumes.IsDefined() || !volumes.IsSequence()) continue;
        for (const YAML::Node& entry : volumes) {
          std::set<std::string> unset;
          const auto [target, source] = MountOf(entry, group.variables, environment, &unset);
          result[target] = {source, unset};
        }
      }
    }
  }
  return result;
}

// What `mark` stood for when the container was made; empty where no mount says it, or two disagree.
std::string Meant(const std::string& mark, const std::map<std::string, WrittenMount>& written,
                  const std::vector<ContainerMount>& mounts) {
  std::set<std::string> found;
  for (const ContainerMount& mount : mounts) {
    const auto it = written.find(CleanPath(mount.destination));
    if (mount.type != "bind" || it == written.end()) continue;
    // With ${STORE:-$PWD}, the mount may show STORE.
    if (mark == kFolderMark && !it->second.unset.empty()) continue;
    if (!LiesUnder(it->second.source, mark)) continue;
    const std::string rest = it->second.source.substr(mark.size());
    const std::string source = CleanPath(mount.source);
    if (source.size() <= rest.size() || !source.ends_with(rest)) continue;
    found.insert(source.substr(0, source.size() - rest.size()));
  }
  return found.size() == 1 ? *found.begin() : "";
}

// The one account's home folder that a mount lies in.
std::string HomeOfAccount(const std::vector<Account>& accounts,
                          const std::vector<ContainerMount>& mounts) {
  std::set<std::string> found;
  for (const Account& account : accounts) {
    if (account.uid != 0 && account.uid < kFirstPerson) continue;
    const std::string home = CleanPath(account.home);
    if (home.size() <= 1) continue;
    for (const ContainerMount& mount : mounts) {
      if (mount.type == "bind" && LiesUnder(CleanPath(mount.source), home)) found.insert(home);
    }
  }
  return found.size() == 1 ? *found.begin() : "";
}

bool RefersToHome(const ProjectFiles& files) {
  for (const ProjectFile& file : files.files) {
    if (file.text.find("HOME") != std::string::npos) return true;
    if (file.text.find("~/") != std::string::npos) return true;
  }
  return false;
}

}  // namespace

Variables::Environment OperatorEnvironment(const ProjectPlace& place,
                                           const Variables::Environment& environment) {
  Variables::Environment result = environment;
  for (const auto& [name, value] : place.shell) {
    if (!IsReservedVariable(name)) result[name] = value;
  }
  const std::string own = AgentHome();
  result["PWD"] = place.started_in.empty() ? place.working_dir : place.started_in;
  result["HOME"] = place.home.empty() ? own : place.home;
  if (!place.home.empty() && result["DOCKER_CONFIG"].empty())
    result["DOCKER_CONFIG"] = own + "/.docker";
  return result;
}

std::string WithHome(const std::string& path, const Variables::Environment& environment) {
  const auto home = environment.find("HOME");
  if (home == environment.end() || (path != "~" && path.rfind("~/", 0) != 0)) return path;
  return home->second + path.substr(1);
}

std::vector<std::string> UnsetInMount(const ProjectFiles& files, const std::string& service,
                                      const std::string& destination) {
  const std::set<std::string> unset = WrittenMounts(files, service, {})[destination].unset;
  return {unset.begin(), unset.end()};
}

void FindOperator(const std::string& service, const std::vector<ContainerMount>& mounts,
                  const std::vector<Account>& accounts, const Variables::Environment& environment,
                  ProjectPlace* place) {
  ProjectPlace marked = *place;
  marked.home = kHomeMark;
  marked.started_in = kFolderMark;
  std::string home;
  StatusOr<ProjectFiles> files = LoadProjectFiles(marked, environment);
  if (files.ok()) {
    const auto written = WrittenMounts(*files, service, OperatorEnvironment(marked, environment));
    home = Meant(kHomeMark, written, mounts);
    const std::string folder = Meant(kFolderMark, written, mounts);
    std::error_code error;
    // What the labels said is not in doubt.
    if (place->started_in.empty() && folder != CleanPath(place->working_dir) &&
        std::filesystem::is_directory(folder, error)) {
      place->started_in = folder;
    }
  } else {
    files = LoadProjectFiles(*place, environment);
  }
  if (home.empty() && files.ok() && RefersToHome(*files)) home = HomeOfAccount(accounts, mounts);
  if (home != CleanPath(AgentHome())) place->home = home;
}

}  // namespace drover::agent
