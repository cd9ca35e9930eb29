#include "agent/compose/project/shell_variables.h"

#include <cctype>
#include <sstream>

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

bool IsOnlyInImages(const ProjectFiles& files, const std::string& variable) {
  for (const ProjectFile& file : files.files) {
    std::istringstream lines(file.text);
    for (std::string line; std::getline(lines, line);) {
      const size_t at = line.find(variable);
      if (at < line.find('#') && line.find("image:") > at) return false;
    }
  }
  return true;
}

}  // namespace

Values TagVariable(const ProjectFiles& files, const std::string& service,
                   const std::function<std::string()>& image) {
  const StatusOr<ImageSite> site = FindImageSite(files, service);
  if (!site.ok() || !site->node.IsScalar()) return {};
  const std::string& written = site->node.Scalar();
  const size_t colon = written.rfind(":$");
  if (colon == std::string::npos) return {};
  const std::string tag = written.substr(colon + 1);
  const std::string name = OnlyReference(tag);
  const auto resolve = [&site](const std::string& text) {
    const auto result = site->variables->Interpolate(TracedText::Of(text, ByteOrigin::kFixed, 0));
    return result.ok() ? result->text : "";
  };
  const auto known = site->variables->Find(name);
  if (name.empty() || !known.ok() || *known || !resolve(tag).empty()) return {};
  const std::string repository = resolve(written.substr(0, colon + 1));
  if (repository.empty() || !IsOnlyInImages(files, name)) return {};
  const std::string running = image();
  if (!running.starts_with(repository)) return {};
  return {{name, running.substr(repository.size())}};
}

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
