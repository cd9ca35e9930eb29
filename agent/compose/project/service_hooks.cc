#include "agent/compose/project/service_hooks.h"

#include <algorithm>
#include <ranges>

#include "agent/compose/project/yaml_lookup.h"

namespace drover::agent {
namespace {

struct ListEntry {
  YAML::Node node;
  const Variables* variables = nullptr;

  [[nodiscard]] std::string Value(const std::string& key) const {
    const YAML::Node value = Merged(node, key);
    if (!value.IsScalar()) return "";
    const auto text = variables->Interpolate(TracedText::Of(value.Scalar(), ByteOrigin::kFixed, 0));
    return text.ok() ? text->text : "";
  }
};

// Returns whether the lists of earlier files still count.
bool AddListEntries(const YAML::Node& list, const Variables& variables,
                    std::vector<ListEntry>& entries) {
  if (!list.IsDefined()) return true;
  if (list.Tag() == "!reset" || !list.IsSequence()) return false;
  for (const YAML::Node& entry : list) entries.push_back({entry, &variables});
  return list.Tag() != "!override";
}

// Those of the last file come first.
std::vector<ListEntry> MergedList(const ProjectFiles& files, const std::string& service,
                                  const std::string& attribute) {
  std::vector<ListEntry> entries;
  for (const FileGroup& group : files.groups) {
    for (const ComposeDocument& document : std::views::reverse(group.documents)) {
      for (const ServiceDefinition& definition : DefinitionsOf(files, document, service)) {
        if (!AddListEntries(Merged(definition.node, attribute), group.variables, entries))
          return entries;
      }
    }
  }
  return entries;
}

}  // namespace

bool HasHooks(const ProjectFiles& files, const std::string& service, const std::string& attribute) {
  return !MergedList(files, service, attribute).empty();
}

std::vector<std::string> ExtraImages(const ProjectFiles& files, const std::string& service) {
  std::set<std::string> images, targets;
  for (const ListEntry& hook : MergedList(files, service, "pre_start"))
    images.insert(hook.Value("image"));
  for (const ListEntry& mount : MergedList(files, service, "volumes")) {
    if (!targets.insert(mount.Value("target")).second || mount.Value("type") != "image") continue;
    // The source can also name a service.
    if (std::ranges::count(ServiceNames(files), mount.Value("source")) == 0)
      images.insert(mount.Value("source"));
  }
  images.erase("");
  return {images.begin(), images.end()};
}

}  // namespace drover::agent
