#include "agent/compose/containers/settings_file.h"

#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <set>
#include <utility>

#include "agent/compose/containers/next_container.h"
#include "common/base/files.h"

namespace drover::agent {
namespace {

// By their dotted names, since a file may nest them in any way. Throws yaml-cpp's exceptions.
std::optional<std::map<std::string, YAML::Node>> FlatSettings(const YAML::Node& root) {
  constexpr size_t kMostKeys = 10'000;  // an alias can contain itself
  if (!root.IsMap() && !root.IsNull()) return std::nullopt;
  std::map<std::string, YAML::Node> settings;
  std::vector<std::pair<std::string, YAML::Node>> open = {{"", root}};
  for (size_t keys = 0; !open.empty();) {
    const auto [prefix, node] = open.back();
    open.pop_back();
    for (const auto& entry : node) {
      if (++keys > kMostKeys) return std::nullopt;
      const std::string name = prefix + entry.first.as<std::string>();
      if (entry.second.IsMap()) {
        open.emplace_back(name + ".", entry.second);
      } else {
        settings.emplace(name, entry.second);
      }
    }
  }
  return settings;
}

std::set<std::string> SettingsPaths(const v1::RehearsalSettings& settings,
                                    const ContainerDetail& container) {
  std::set<std::string> paths;
  for (const std::string& path : settings.paths()) {
    paths.insert(CleanPath(path));
    const std::string name = "/" + std::filesystem::path(path).filename().string();
    for (const ContainerMount& mount : container.mounts) {
      if (mount.destination.ends_with(name)) paths.insert(mount.destination);
    }
  }
  return paths;
}

}  // namespace

bool IsInherited(const v1::StartRehearsal& order, const std::string& name) {
  return std::ranges::any_of(order.inherited_environment(), [&name](const std::string& wanted) {
    return wanted.ends_with('*') ? name.starts_with(wanted.substr(0, wanted.size() - 1))
                                 : name == wanted;
  });
}

std::map<std::string, std::string> ReadSettings(const std::string& text) {
  std::map<std::string, std::string> settings;
  try {
    for (const auto& [name, value] :
         FlatSettings(YAML::Load(text)).value_or(std::map<std::string, YAML::Node>())) {
      if (value.IsScalar()) settings[name] = value.Scalar();
    }
  } catch (const YAML::Exception&) {
    return {};
  }
  return settings;
}

std::optional<std::string> WithSettings(const std::string& text, const v1::StartRehearsal& order) {
  const auto& values = order.settings().values();
  try {
    const auto own = FlatSettings(YAML::Load(text));
    if (!own) return std::nullopt;
    YAML::Emitter out;
    out << YAML::BeginMap;
    for (const auto& [name, value] : *own) {
      if (!values.contains(name) && (order.has_copy() || IsInherited(order, name)))
        out << name << value;
    }
    for (const auto& [name, value] :
         std::map<std::string, std::string>(values.begin(), values.end())) {
      if (!value.empty()) out << name << value;
    }
    out << YAML::EndMap;
    return std::string(out.c_str()) + "\n";
  } catch (const YAML::Exception&) {
    return std::nullopt;
  }
}

Status ReplacedFiles::AddMount(const InlineFile& file, const std::string& path,
                               const std::string& directory) {
  // It may hold secrets, and the container's user must read it: the directory keeps others out.
  std::filesystem::create_directories(directory);
  std::filesystem::permissions(directory, std::filesystem::perms::owner_all);
  const std::string source = directory + "/settings-" + std::to_string(mounts.size());
  mounts.push_back({"bind", "", source, path});
  return WriteFileAtomically(source, file.content, 0666);
}

void ReplacedFiles::RemoveFrom(std::vector<ContainerMount>& others) const {
  std::erase_if(others, [this](const ContainerMount& other) {
    return std::ranges::count(mounts, other.destination, &ContainerMount::destination) > 0;
  });
}

StatusOr<std::string> CreateWithSettings(
    Engine* engine, const v1::StartRehearsal& order, const std::string& member,
    const std::string& directory,
    const std::function<StatusOr<std::string>(const ReplacedFiles&)>& create) {
  DROVER_ASSIGN_OR_RETURN(std::string first, create({}));
  DROVER_ASSIGN_OR_RETURN(const ContainerDetail container, engine->InspectContainer(first));
  ReplacedFiles replaced;
  for (const std::string& path : SettingsPaths(order.settings(), container)) {
    StatusOr<InlineFile> file = engine->ReadContainerFile(first, path);
    if (!file.ok()) file = engine->ReadContainerFile(member, path);
    // The node itself then says what is wrong, or fails the controller's check of its identity.
    const auto content = file.ok() ? WithSettings(file->content, order) : std::nullopt;
    if (!content) continue;
    file->content = *content;
    if (MountAt(container.mounts, path) == nullptr) {
      replaced.files.push_back(*std::move(file));
      continue;
    }
    DROVER_RETURN_IF_ERROR(replaced.AddMount(*file, path, directory));
  }
  if (replaced.mounts.empty() && replaced.files.empty()) return first;
  DROVER_RETURN_IF_ERROR(engine->RemoveContainer(first));
  return create(replaced);
}

}  // namespace drover::agent
