#include "agent/compose/project/shell_variables.h"

#include <cctype>

#include "agent/compose/project/yaml_lookup.h"

namespace drover::agent {
namespace {

using Values = std::map<std::string, std::string>;

size_t NameEnd(const std::string& text, size_t from) {
  size_t at = from;
  while (at < text.size() &&
         (std::isalnum(static_cast<unsigned char>(text[at])) != 0 || text[at] == '_')) {
    ++at;
  }
  return at;
}

// NAME of "$NAME", "${NAME}" and "${NAME:-default}"; empty where there is more or less in `text`.
std::string OnlyReference(const std::string& text) {
  if (text.size() < 2 || text[0] != '$') return "";
  if (text[1] != '{') return NameEnd(text, 1) == text.size() ? text.substr(1) : "";
  const size_t end = NameEnd(text, 2);
  if (end == 2 || text.find('}', end) != text.size() - 1) return "";
  const char next = text[end];
  return next == '}' || next == ':' || next == '-' || next == '?' ? text.substr(2, end - 2) : "";
}

Values ByName(const std::vector<std::string>& environment) {
  Values values;
  for (const std::string& entry : environment) {
    const size_t equals = entry.find('=');
    if (equals != std::string::npos) values[entry.substr(0, equals)] = entry.substr(equals + 1);
  }
  return values;
}

// The name of each entry → the variable that it takes its whole value from.
Values ReferencesOf(const YAML::Node& environment) {
  Values references;
  const auto add = [&references](const std::string& name, const std::string& variable) {
    if (!name.empty() && !variable.empty()) references[name] = variable;
  };
  if (environment.IsMap()) {
    for (const auto& entry : environment) {
      if (!entry.first.IsScalar()) continue;
      const std::string name = entry.first.Scalar();
      if (entry.second.IsNull()) add(name, name);
      if (entry.second.IsScalar()) add(name, OnlyReference(entry.second.Scalar()));
    }
  } else if (environment.IsSequence()) {
    for (const YAML::Node& entry : environment) {
      if (!entry.IsScalar()) continue;
      const std::string& text = entry.Scalar();
      const size_t equals = text.find('=');
      if (equals == std::string::npos) {
        add(text, NameEnd(text, 0) == text.size() ? text : "");
      } else {
        add(text.substr(0, equals), OnlyReference(text.substr(equals + 1)));
      }
    }
  }
  return references;
}

}  // namespace

Values ShellVariables(const ProjectFiles& files, const std::string& service,
                      const std::function<std::vector<std::string>()>& environment) {
  Values wanted;  // entry → variable
  for (const FileGroup& group : files.groups) {
    for (const ComposeDocument& document : group.documents) {
      for (const ServiceDefinition& definition : DefinitionsOf(files, document, service)) {
        const YAML::Node written = Merged(definition.node, "environment");
        if (!written.IsDefined()) continue;
        for (const auto& [name, variable] : ReferencesOf(written)) {
          const auto known = group.variables.Find(variable);
          if (known.ok() && !*known) wanted[name] = variable;
        }
      }
    }
  }
  if (wanted.empty()) return {};
  const Values now = ByName(environment());
  Values found;
  for (const auto& [name, variable] : wanted) {
    const auto value = now.find(name);
    if (value != now.end() && !value->second.empty()) found[variable] = value->second;
  }
  return found;
}

}  // namespace drover::agent
