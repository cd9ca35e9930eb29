#include "agent/compose/project/shell_variables.h"

#include <re2/re2.h>

#include <algorithm>
#include <cctype>
#include <optional>
#include <set>

#include "agent/compose/project/compose_environment.h"
#include "agent/compose/project/yaml_lookup.h"
#include "common/base/words.h"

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

// The name of each entry → its value as written.
Values EntriesOf(const YAML::Node& environment) {
  Values entries;
  if (!environment.IsDefined()) return entries;
  for (const auto& entry : environment) {
    if (environment.IsMap() && entry.first.IsScalar()) {
      const std::string name = entry.first.Scalar();
      entries[name] = entry.second.IsNull() ? "$" + name : entry.second.Scalar();
    } else if (environment.IsSequence() && entry.IsScalar()) {
      const std::string& text = entry.Scalar();
      const size_t equals = text.find('=');
      entries[text.substr(0, equals)] =
          equals == std::string::npos ? "$" + text : text.substr(equals + 1);
    }
  }
  return entries;
}

std::string TextAt(const YAML::Node& map, const std::string& key) {
  const YAML::Node node = Merged(map, key);
  return node.IsDefined() && node.IsScalar() ? node.Scalar() : "";
}

// The `file` of a top-level secret or config.
std::string FileOf(const FileGroup& group, const std::string& kind, const std::string& name) {
  std::string file;
  for (const ComposeDocument& document : group.documents) {
    const std::string own = TextAt(Direct(Direct(document.root, kind), name), "file");
    if (!own.empty()) file = own;
  }
  return file;
}

// What a service mounts from the host: the path in the container → the source as written.
Values SourcesOf(const FileGroup& group, const YAML::Node& service) {
  Values sources;
  for (const std::string kind : {"volumes", "secrets", "configs"}) {
    const YAML::Node list = Merged(service, kind);
    if (!list.IsDefined() || !list.IsSequence()) continue;
    for (const YAML::Node& entry : list) {
      std::string source = entry.IsScalar() ? entry.Scalar() : TextAt(entry, "source");
      std::string target = TextAt(entry, "target");
      if (kind != "volumes") {
        if (target.empty()) target = source;
        if (!target.starts_with('/')) target.insert(0, kind == "secrets" ? "/run/secrets/" : "/");
        source = FileOf(group, kind, source);
      } else if (const size_t colon = source.find(':', source.find('}'));
                 entry.IsScalar() && colon != std::string::npos) {
        target = source.substr(colon + 1, source.find(':', colon + 1) - colon - 1);
        source.erase(colon);
      }
      if (!target.empty()) sources[CleanPath(target)] = source;
    }
  }
  return sources;
}

// "${NAME:?message}/rest"
struct RequiredPrefix {
  std::string variable, rest;
};

std::optional<RequiredPrefix> RequiredPrefixOf(const std::string& source) {
  const size_t close = source.find('}');
  if (close == std::string::npos) return std::nullopt;
  const RequiredPrefix found{OnlyReference(source.substr(0, close + 1)), source.substr(close + 1)};
  if (found.variable.empty() || found.rest.find('$') != std::string::npos) return std::nullopt;
  const std::string operation = source.substr(found.variable.size() + 2);
  if (!operation.starts_with('?') && !operation.starts_with(":?")) return std::nullopt;
  return found;
}

bool IsUnset(const Variables& variables, const std::string& name) {
  const auto known = variables.Find(name);
  return !name.empty() && known.ok() && !*known;
}

std::string Resolved(const Variables& variables, const std::string& text) {
  const auto result = variables.Interpolate(TracedText::Of(text, ByteOrigin::kFixed, 0));
  return result.ok() ? result->text : "";
}

// Where the files use variables that none of them sets.
struct UnsetUses {
  struct Entry {
    std::string variable, fallback;
  };
  std::map<std::string, Entry> entries;          // by name
  std::map<std::string, RequiredPrefix> mounts;  // by path in the container

  void Add(const FileGroup& group, const YAML::Node& service) {
    for (const auto& [name, text] : EntriesOf(Merged(service, "environment"))) {
      const std::string variable = OnlyReference(text);
      if (IsUnset(group.variables, variable)) {
        entries[name] = {variable, Resolved(group.variables, text)};
      } else if (std::ranges::count(kLoaderVariables, variable) > 0) {
        entries[name] = {variable, ""};
      }
    }
    for (const auto& [target, source] : SourcesOf(group, service)) {
      const std::optional<RequiredPrefix> prefix = RequiredPrefixOf(source);
      if (prefix && IsUnset(group.variables, prefix->variable)) mounts[target] = *prefix;
    }
  }
};

// A variable on whose value two mounts disagree stays unknown.
Values FromMounts(const UnsetUses& uses, const std::vector<ContainerMount>& mounts) {
  std::map<std::string, std::set<std::string>> shown;
  for (const ContainerMount& mount : mounts) {
    const auto use = uses.mounts.find(CleanPath(mount.destination));
    if (mount.type != "bind" || use == uses.mounts.end()) continue;
    std::string rest = use->second.rest;
    while (rest.ends_with('/')) rest.pop_back();
    const std::string source = CleanPath(mount.source);
    shown[use->second.variable].insert(
        source.ends_with(rest) ? source.substr(0, source.size() - rest.size()) : "");
  }
  Values found;
  for (const auto& [variable, values] : shown) {
    if (values.size() == 1 && !values.begin()->empty()) found[variable] = *values.begin();
  }
  return found;
}

bool IsOnlyInImages(const ProjectFiles& files, const std::string& variable) {
  for (const ProjectFile& file : files.files) {
    for (const std::string& line : SplitLines(file.text)) {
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
  if (!IsUnset(*site->variables, name) || !Resolved(*site->variables, tag).empty()) return {};
  const std::string repository = Resolved(*site->variables, written.substr(0, colon + 1));
  if (repository.empty() || !IsOnlyInImages(files, name)) return {};
  const std::string running = image();
  if (!running.starts_with(repository)) return {};
  return {{name, running.substr(repository.size())}};
}

Values ShellVariables(const ProjectFiles& files, const std::string& service,
                      const std::function<ContainerDetail()>& inspect,
                      std::set<std::string>* exported) {
  UnsetUses uses;
  for (const FileGroup& group : files.groups) {
    for (const ComposeDocument& document : group.documents) {
      for (const ServiceDefinition& definition : DefinitionsOf(files, document, service))
        uses.Add(group, definition.node);
    }
  }
  if (uses.entries.empty() && uses.mounts.empty()) return {};
  const ContainerDetail container = inspect();
  const Values now = ByName(container.environment);
  Values found = FromMounts(uses, container.mounts);
  for (const auto& [variable, value] : found) exported->insert(variable);
  for (const auto& [name, entry] : uses.entries) {
    const auto value = now.find(name);
    if (value == now.end() || value->second.empty()) continue;
    if (value->second != entry.fallback) exported->insert(entry.variable);
    found[entry.variable] = value->second;
  }
  return found;
}

std::set<std::string> VariablesOnlyInShell(const ProjectFiles& files, const std::string& service,
                                           const Values& shell) {
  static const RE2 needed(R"(\$(?:\$|\{(\w+)(?:\}|:?\?)|([A-Za-z_]\w*)))");
  static const RE2 required(R"(\$(?:\$|\{(\w+):?\?()))");
  std::set<std::string> names;
  for (const FileGroup& group : files.groups) {
    const auto add = [&](const YAML::Node& node, const RE2& use) {
      const std::string text = YAML::Dump(node);
      re2::StringPiece rest(text);
      for (std::string braced, bare; RE2::FindAndConsume(&rest, use, &braced, &bare);) {
        if (IsUnset(group.variables, braced + bare) || shell.contains(braced + bare))
          names.insert(braced + bare);
      }
    };
    for (const ComposeDocument& document : group.documents) {
      add(document.root, required);
      for (const ServiceDefinition& definition : DefinitionsOf(files, document, service)) {
        add(definition.node, needed);
        for (const auto& [name, text] : EntriesOf(Merged(definition.node, "environment")))
          add(YAML::Node(text), needed);
      }
    }
  }
  return names;
}

std::set<std::string> WithheldVariables(const ProjectFiles& files, const std::string& service,
                                        const ContainerDetail& container) {
  std::set<std::string> names;
  ShellVariables(
      files, service, [&container] { return container; }, &names);
  std::erase_if(names, [](const std::string& name) { return !IsReservedVariable(name); });
  return names;
}

}  // namespace drover::agent
