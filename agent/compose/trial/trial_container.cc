#include "agent/compose/trial/trial_container.h"

#include <cstdlib>
#include <filesystem>

#include "agent/compose/containers/next_container.h"
#include "agent/compose/containers/settle.h"
#include "agent/compose/project/project_catalog.h"

namespace drover::agent {
namespace {

// The names by which the container reaches itself in its networks.
std::vector<std::string> OwnNames(const ContainerFields& fields, const std::string& service) {
  std::vector<std::string> names = {service};
  if (const std::string name = FieldOf(fields, {"Name"}); !name.empty()) {
    names.push_back(NameBefore(name));
  }
  for (const auto& [path, value] : fields) {
    if (path.size() == 4 && path[0] == "Networks" && path[2] == "Aliases") names.push_back(path[3]);
  }
  return names;
}

// A mount that is too large to copy is read-only, and has the files from the last start.
std::vector<InlineFile> WritableFiles(std::vector<InlineFile> files,
                                      const std::vector<ContainerMount>& mounts) {
  std::erase_if(files, [&mounts](const InlineFile& file) {
    const ContainerMount* mount = MountAt(mounts, file.path);
    return mount != nullptr && !mount->writable;
  });
  return files;
}

}  // namespace

std::string FieldOf(const ContainerFields& fields, const std::vector<std::string>& path) {
  const auto found = fields.find(path);
  return found == fields.end() ? "" : found->second;
}

DefinedMemory MemoryOf(const ContainerPreview& definition, const std::string& variable) {
  const std::string entry = FieldOf(definition.fields, {"Config", "Env", variable});
  return {entry.substr(entry.find('=') + 1),
          std::strtoull(FieldOf(definition.fields, {"HostConfig", "Memory"}).c_str(), nullptr, 10)};
}

StatusOr<std::string> CreateTrialContainer(Engine* engine, const ContainerPreview& definition,
                                           TrialContainer trial,
                                           std::vector<std::string>* omitted) {
  Isolation& isolation = trial.isolation;
  // An image that Compose has built passes these two labels on.
  isolation.labels.insert({{kProjectLabel, ""}, {kServiceLabel, ""}});
  isolation.local_names = OwnNames(definition.fields, trial.service);
  isolation.memory_bytes = trial.memory.lower_limit;
  if (!trial.memory.java_options.empty())
    isolation.environment[trial.java_options_variable] = trial.memory.java_options;
  std::filesystem::create_directories(trial.scratch);
  std::filesystem::permissions(trial.scratch, std::filesystem::perms::owner_all);
  DROVER_ASSIGN_OR_RETURN(
      const std::vector<ContainerMount> mounts,
      MakeTrialMounts(engine, definition.mounts, trial.data, trial.scratch, omitted));
  isolation.mounts.insert(isolation.mounts.begin(), mounts.begin(), mounts.end());
  DROVER_ASSIGN_OR_RETURN(const std::string request,
                          IsolatedRequest(definition.request, isolation));
  return engine->CreateFromRequest(trial.name, request,
                                   WritableFiles(definition.files, isolation.mounts));
}

}  // namespace drover::agent
