#include "controller/cli/local/policy.h"

#include <re2/re2.h>

#include <yaml-cpp/yaml.h>

#include "common/base/files.h"
#include "common/yaml/yaml_file.h"

namespace drover::cli::local {

void Grants::AddImage(const std::string& reference) {
  std::string name = reference.substr(0, reference.find('@'));
  const size_t tag = name.find(':', name.rfind('/') + 1);
  if (tag != std::string::npos) name.erase(tag);
  // One malformed entry would make the agent refuse everything.
  if (RE2::FullMatch(name, "[A-Za-z0-9][A-Za-z0-9._:/-]{0,254}")) images.insert(name);
}

std::optional<std::string> OwnersPolicy(const Environment& env) {
  std::string path = env.variable("DROVER_AGENT_POLICY");
  if (path.empty()) path = "/etc/drover/agent.yaml";
  const StatusOr<std::string> text = ReadFile(path);
  if (text.status().code() == StatusCode::kNotFound) return std::nullopt;
  // A policy with a mistake still counts; the agent reports the mistake.
  const StatusOr<bool> is_blank =
      yaml::ReadAs<bool>(text.value_or("["), path, [](const YAML::Node& root) {
        if (root.IsNull()) return true;
        const YAML::Node roots = root["project_roots"];
        return roots.IsDefined() && roots.IsSequence() && roots.size() == 0;
      });
  return is_blank.value_or(false) ? std::nullopt : std::optional(path);
}

Status AddGrantsOf(const std::string& text, const std::string& file_name, Grants& grants) {
  return yaml::Read(text, file_name, [&](const YAML::Node& root) {
    for (const auto& one : root["project_roots"])
      grants.project_roots.insert(one.as<std::string>());
    for (const auto& one : root["images"]) grants.images.insert(one.as<std::string>());
    for (const auto& one : root["reach"]) grants.reach.insert(one.as<int>());
    return OkStatus();
  });
}

std::string PolicyText(const Grants& grants) {
  YAML::Emitter out;
  out << YAML::BeginMap;
  out << YAML::Key << "project_roots" << YAML::Value << grants.project_roots;
  out << YAML::Key << "images" << YAML::Value << grants.images;
  out << YAML::Key << "verbs" << YAML::Value << "all";
  out << YAML::Key << "reach" << YAML::Value << YAML::Flow << grants.reach;
  out << YAML::EndMap;
  return std::string(out.c_str()) + "\n";
}

Status Grant(const LocalState& state, Grants grants) {
  DROVER_ASSIGN_OR_RETURN(const FileLock lock,
                          FileLock::Acquire(state.Path("policy.lock"), FileLock::Mode::kExclusive));
  const std::string before = ReadFile(state.Policy()).value_or("{}");
  DROVER_RETURN_IF_ERROR(AddGrantsOf(before, state.Policy(), grants));
  const std::string text = PolicyText(grants);
  return text == before ? OkStatus() : WriteFileAtomically(state.Policy(), text, 0600);
}

}  // namespace drover::cli::local
