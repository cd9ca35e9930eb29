#include "agent/compose/operations/saved_project.h"

#include <nlohmann/json.hpp>

#include "agent/compose/project/compose_environment.h"
#include "agent/compose/project/discovery.h"
#include "common/base/files.h"

namespace drover::agent {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(ProjectPlace, name, working_dir, files, env_files, started_in,
                                   home, shell, services, exported)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(ContainerMount, type, name, source, destination, writable,
                                   subpath)

std::vector<ContainerMount> AllMounts(const ResolvedService& service) {
  std::vector<ContainerMount> mounts = service.mounts;
  for (const auto& [destination, file] : service.config_files)
    mounts.push_back({"bind", "", file, destination, false});
  return mounts;
}

Status SaveProject(const ProjectPlace& place, const ProjectFiles& files,
                   const ResolvedConfig& config, const std::string& backup_directory) {
  const std::string path = backup_directory + "/project.json";
  if (IsFile(path)) return OkStatus();
  nlohmann::json saved = {{"place", place}};
  saved["has_default_name"] =
      DefaultPlace(place.working_dir, InheritedEnvironment()).name == place.name;
  // A JSON string would have to be UTF-8.
  for (const ProjectFile& file : files.files)
    saved["texts"][CleanPath(file.path)] = std::vector<uint8_t>(file.text.begin(), file.text.end());
  for (const auto& [name, service] : config.services) saved["mounts"][name] = AllMounts(service);
  return WriteFileAtomically(
      path, saved.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace), 0600);
}

StatusOr<SavedProject> LoadSavedProject(const std::string& backup_directory) {
  const std::string path = backup_directory + "/project.json";
  DROVER_ASSIGN_OR_RETURN(const std::string text, ReadFile(path));
  try {
    const nlohmann::json stored = nlohmann::json::parse(text);
    SavedProject saved;
    stored.at("place").get_to(saved.place);
    stored.at("has_default_name").get_to(saved.has_default_name);
    stored.at("mounts").get_to(saved.mounts);
    for (const auto& [file, numbers] : stored.at("texts").items()) {
      const std::vector<uint8_t> bytes = numbers;
      saved.texts[CleanPath(file)].assign(bytes.begin(), bytes.end());
    }
    return saved;
  } catch (const nlohmann::json::exception&) {
    return DataLoss(path + " is damaged");
  }
}

}  // namespace drover::agent
