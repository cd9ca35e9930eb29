#include "agent/compose/editing/mount_editor.h"

#include <algorithm>
#include <map>
#include <optional>

#include "agent/compose/editing/yaml_text.h"
#include "agent/compose/project/discovery.h"
#include "agent/compose/project/outcome.h"
#include "agent/compose/project/yaml_lookup.h"
#include "common/base/words.h"

namespace drover::agent {
namespace {

using MountList = std::vector<std::string>;

bool HasTarget(const YAML::Node& item, const std::string& target) {
  if (!item.IsScalar()) return CleanPath(Merged(item, "target").Scalar()) == target;
  const std::vector<std::string> parts = Split(item.Scalar(), ':');
  return std::any_of(parts.begin() + (parts.size() > 1 ? 1 : 0), parts.end(),
                     [&target](const std::string& part) { return CleanPath(part) == target; });
}

std::optional<size_t> PositionOfTarget(const YAML::Node& service, const std::string& target) {
  const YAML::Node list = Merged(service, "volumes");
  for (size_t i = 0; list.IsSequence() && i < list.size(); ++i) {
    if (HasTarget(list[i], target)) return i;
  }
  return std::nullopt;
}

YAML::Node ServiceIn(const YAML::Node& root, const std::string& name) {
  return Merged(Merged(root, "services"), name);
}

MountList MountsIn(const YAML::Node& service) {
  MountList items;
  for (const YAML::Node& item : Merged(service, "volumes")) items.push_back(FlowText(item));
  return items;
}

// The keys of a mapping with their values, including merged ones.
std::map<std::string, std::string> MergedEntries(const YAML::Node& map) {
  std::map<std::string, std::string> entries;
  for (const auto& entry : map) {
    if (map.IsSequence()) {
      entries.merge(MergedEntries(entry));
    } else {
      entries[entry.first.Scalar()] = FlowText(entry.second);
    }
  }
  if (entries.erase("<<") > 0) entries.merge(MergedEntries(Direct(map, "<<")));
  return entries;
}

// What a file means, by the path of each value.
using Meaning = std::map<YamlText::Path, std::string>;

Meaning MeaningOf(const YAML::Node& root) {
  Meaning meaning;
  for (const auto& [key, value] : MergedEntries(root)) {
    if (key != "services" && key != "volumes") meaning[{key}] = value;
  }
  for (const auto& [key, value] : MergedEntries(Merged(root, "volumes")))
    meaning[{"volumes", key}] = value == "null" ? "{}" : value;
  for (const auto& [name, text] : MergedEntries(Merged(root, "services"))) {
    const YAML::Node service = ServiceIn(root, name);
    for (const auto& [key, value] : MergedEntries(service))
      meaning[{"services", name, key}] = value;
    meaning[{"services", name, "volumes"}] = Joined(MountsIn(service), "\n");
  }
  return meaning;
}

MountList WithMount(const YAML::Node& service, const WantedMount& mount) {
  std::string text = mount.key + ":";
  for (const char c : mount.target) text.append(c == '$' ? 2 : 1, c);
  MountList items = MountsIn(service);
  const std::optional<size_t> at = PositionOfTarget(service, mount.target);
  (at ? items[*at] : items.emplace_back()) = FlowText(YAML::Node(text));
  return items;
}

// `services` is from the present text.
void SetMounts(YamlText& yaml, const YAML::Node& services, const std::string& name,
               const MountList& items) {
  const YAML::Node service = Direct(services, name);
  const bool is_alias = std::any_of(services.begin(), services.end(), [&](const auto& one) {
    return one.first.Scalar() == name && service.Mark().pos < one.first.Mark().pos;
  });
  if (!is_alias && Direct(service, "volumes").IsDefined())
    return yaml.SetList({"services", name, "volumes"}, items);
  NewEntry entry{"volumes", "[" + Joined(items, ", ") + "]", {}};
  for (const std::string& item : items) entry.block.push_back("- " + item);
  if (items.empty()) entry.block = {"[]"};
  yaml.AddEntry({"services", name}, entry);
}

// Returns its value.
std::string DeclareVolume(YamlText& yaml, const WantedMount& mount) {
  NewEntry volume{mount.key, "", {}};
  if (!mount.external.empty())
    volume.block = {"external: true", "name: \"" + mount.external + "\""};
  volume.flow = "{" + Joined(volume.block, ", ") + "}";
  if (Direct(yaml.Root(), "volumes").IsDefined()) {
    yaml.AddEntry({"volumes"}, volume);
  } else {
    NewEntry all{"volumes", "{" + mount.key + ": " + volume.flow + "}", {mount.key + ":"}};
    for (const std::string& line : volume.block) all.block.push_back("\t" + line);
    yaml.AddEntry({}, all);
  }
  return volume.flow;
}

std::vector<std::string> LinesOfText(const std::string& text) {
  std::vector<std::string> lines;
  for (const std::string& line : SplitLines(text)) lines.push_back(line.substr(0, line.find('\r')));
  return lines;
}

std::string DiffLine(char sign, const std::string& line) {
  const size_t indent = std::min(line.find_first_not_of(' '), line.size());
  return sign + line.substr(0, indent) + ShowableLine(line.substr(indent));
}

}  // namespace

StatusOr<ProjectFile> FileForMount(const ProjectFiles& files, const std::string& service,
                                   const std::string& target) {
  for (const FileGroup& group : files.groups) {
    std::optional<int> file;
    for (const ComposeDocument& document : group.documents) {
      const YAML::Node node = ServiceIn(document.root, service);
      if (!node.IsMap()) continue;
      if (!file || PositionOfTarget(node, target) || Merged(node, "volumes").Tag() == "!override")
        file = document.file;
    }
    if (file) return files.files[static_cast<size_t>(*file)];
  }
  return NotFound("no Compose file defines the service " + service);
}

bool DeclaresVolume(const ProjectFiles& files, const std::string& key) {
  return std::ranges::any_of(files.groups, [&key](const FileGroup& group) {
    return std::ranges::any_of(group.documents, [&key](const ComposeDocument& document) {
      return Merged(Merged(document.root, "volumes"), key).IsDefined();
    });
  });
}

std::vector<std::string> HeirsOfMount(const ProjectFiles& files, const WantedMount& mount) {
  const auto inherits = [&](const ComposeDocument& document, const std::string& name) {
    for (const ServiceDefinition& one : DefinitionsOf(files, document, name)) {
      if (PositionOfTarget(one.node, mount.target)) return false;
      for (const YAML::Node& base : Scalars(Merged(one.node, "extends"), "service")) {
        if (base.Scalar() == mount.service) return true;
      }
    }
    return false;
  };
  std::vector<std::string> heirs;
  for (const std::string& name : ServiceNames(files)) {
    for (const FileGroup& group : files.groups) {
      if (std::ranges::any_of(group.documents,
                              [&](const auto& one) { return inherits(one, name); }))
        heirs.push_back(name);
    }
  }
  return heirs;
}

StatusOr<std::string> WithMounts(const std::string& text, const std::vector<WantedMount>& mounts) {
  try {
    YamlText yaml(text);
    const YAML::Node root = yaml.Root();
    Meaning wanted = MeaningOf(root);
    for (const WantedMount& mount : mounts) {
      wanted[{"services", mount.service, "volumes"}] =
          Joined(WithMount(ServiceIn(root, mount.service), mount), "\n");
      wanted[{"volumes", mount.key}] = DeclareVolume(yaml, mount);
    }
    // An anchor precedes its aliases, so an edit affects only later services.
    YAML::Node services = Direct(yaml.Root(), "services");
    for (const auto& service : Direct(root, "services")) {
      const std::string& name = service.first.Scalar();
      if (name == "<<") continue;
      const MountList items = Split(wanted.at({"services", name, "volumes"}), '\n');
      if (MountsIn(Direct(services, name)) == items) continue;
      SetMounts(yaml, services, name, items);
      services.reset(Direct(yaml.Root(), "services"));
    }
    if (MeaningOf(yaml.Root()) == wanted) return yaml.text();
    return FailedPrecondition("the edit would change something else");
  } catch (const std::exception&) {
    return FailedPrecondition("Drover cannot edit YAML with this layout");
  }
}

std::vector<std::string> DiffLines(const std::string& path, const std::string& before,
                                   const std::string& after) {
  std::vector<std::string> old = LinesOfText(before);
  std::vector<std::string> fresh = LinesOfText(after);
  // No line looks like this, so both texts end alike.
  old.emplace_back("\n");
  fresh.emplace_back("\n");
  std::vector<std::string> diff;
  for (size_t i = 0, j = 0; i < old.size(); ++i, ++j) {
    // The fewest lines to skip until both agree again.
    size_t removed = 0;
    size_t added = 0;
    while (i + removed >= old.size() || j + added >= fresh.size() ||
           old[i + removed] != fresh[j + added]) {
      std::tie(removed, added) =
          added == 0 ? std::pair(size_t{0}, removed + 1) : std::pair(removed + 1, added - 1);
    }
    if (removed + added > 0) diff.push_back(path + ":" + std::to_string(j + 1));
    for (; removed > 0; --removed) diff.push_back(DiffLine('-', old[i++]));
    for (; added > 0; --added) diff.push_back(DiffLine('+', fresh[j++]));
  }
  return diff;
}

}  // namespace drover::agent
