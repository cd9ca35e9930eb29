#include "agent/compose/project/service_settings.h"

#include <re2/re2.h>

#include <filesystem>

#include "agent/compose/project/yaml_lookup.h"
#include "common/base/files.h"
#include "common/base/words.h"

namespace drover::agent {
namespace {

// YAML aliases can form cycles.
constexpr int kMostSettingNodes = 2000;

// The first value of a name counts.
class SettingCollector {
 public:
  SettingCollector(std::string path, WrittenSettings* settings)
      : path_(std::move(path)), settings_(settings) {}

  void AddKeys(const YAML::Node& node, const std::string& prefix) {
    if (!node.IsDefined() || --budget_ < 0) return;
    for (const auto& entry : node) {
      if (node.IsSequence()) {
        entry.IsScalar() ? AddAssignment(entry.Scalar(), entry.Mark().line + 1)
                         : AddKeys(entry, prefix);
      } else if (const std::string name = prefix + entry.first.Scalar(); name == "environment") {
        AddKeys(entry.second, "");
      } else if (!name.ends_with("<<")) {
        Add(name, entry.second.Scalar(), entry.first.Mark().line + 1);
        if (entry.second.IsMap()) AddKeys(entry.second, name + ".");
      }
    }
    if (node.IsMap()) AddKeys(Direct(node, "<<"), prefix);
  }

  void AddAssignment(const std::string& text, int line) {
    const size_t equals = text.find('=');
    const size_t name_end =
        text.find_first_not_of("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._");
    if (equals == name_end) Add(text.substr(0, equals), text.substr(equals + 1), line);
  }

 private:
  void Add(const std::string& name, const std::string& value, int line) {
    settings_->emplace(name, WrittenSetting{value, path_ + ":" + std::to_string(line)});
  }

  std::string path_;
  WrittenSettings* settings_;
  int budget_ = kMostSettingNodes;
};

void AddEnvFileSettings(const ProjectFile& file, WrittenSettings* settings) {
  SettingCollector collector(file.path, settings);
  int number = 0;
  for (const std::string& line : SplitLines(file.text)) {
    ++number;
    // Not the continuation of a value, which may be a secret.
    if (line.find_first_of("._") < line.find('=') && line.find('=') != std::string::npos)
      collector.AddAssignment(line, number);
  }
}

}  // namespace

WrittenSettings SettingsOfService(const ProjectFiles& files, const std::string& service) {
  WrittenSettings settings;
  std::set<std::string> env_files;
  for (const FileGroup& group : files.groups) {
    for (size_t i = group.documents.size(); i-- > 0;) {
      for (const ServiceDefinition& one : DefinitionsOf(files, group.documents[i], service)) {
        const std::filesystem::path path = files.files[static_cast<size_t>(one.file)].path;
        SettingCollector(path, &settings).AddKeys(one.node, "");
        for (const YAML::Node& name : Scalars(Merged(one.node, "env_file"), "path")) {
          env_files.insert((path.parent_path() / name.Scalar()).lexically_normal());
        }
      }
    }
  }
  for (const ProjectFile& file : files.files) {
    if (env_files.contains(std::filesystem::path(file.path).lexically_normal()))
      AddEnvFileSettings(file, &settings);
  }
  return settings;
}

std::string AdminPasswordVariable(const ProjectFiles& files, const std::string& service) {
  const WrittenSetting setting = SettingsOfService(files, service)[kInitialAdminPassword];
  // A name without a value.
  if (setting.value == kInitialAdminPassword) return kInitialAdminPassword;
  std::string braced, bare;
  RE2::FullMatch(setting.value, R"(\$(?:\{(\w+).*\}|([A-Z_][A-Z0-9_]*)))", &braced, &bare);
  return braced + bare;
}

WrittenSettings SettingsOfYamlFile(const std::string& path) {
  WrittenSettings settings;
  if (!IsFile(path)) return settings;
  try {
    SettingCollector(path, &settings).AddKeys(YAML::Load(ReadFile(path).value_or("")), "");
  } catch (const YAML::Exception&) {
    settings.clear();
  }
  return settings;
}

}  // namespace drover::agent
