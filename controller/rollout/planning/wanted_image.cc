#include "controller/rollout/planning/wanted_image.h"

#include <algorithm>
#include <set>

#include "common/base/retained_image.h"
#include "controller/model/version.h"

namespace drover::rollout {

TagKind KindOfTag(const std::string& image, const std::string& version) {
  const std::string tag = ParseImage(image).tag;
  if (tag == version) return TagKind::kVersion;
  const bool begins_it = version.starts_with(tag + ".");
  return tag.empty() || tag == "latest" || begins_it ? TagKind::kFloating : TagKind::kOther;
}

std::string DescribeTag(const std::string& image, const std::string& version) {
  const std::string tag = ParseImage(image).tag;
  return (tag.empty() ? "no tag" : tag) + " (runs " + version + ")";
}

std::string WantedImage(const PlanRequest& request, const std::string& image) {
  if (image.empty()) return "";
  if (request.from_files) return image;
  if (!request.image.empty()) return request.image;
  if (request.kind == Kind::kRestart) return image;
  return request.to_version.empty() ? "" : WithTag(image, request.to_version);
}

bool FileIsAhead(const PlanRequest& request, const ServiceView& service) {
  return (request.kind == Kind::kUpgrade || request.HasTarget()) && service.container &&
         service.container->image != service.image && !service.image.empty() &&
         WantedImage(request, service.image) == service.image;
}

std::string WantedImage(const PlanRequest& request, const CompanionSpec& companion,
                        const ServiceView* service) {
  if (request.from_files) return service == nullptr ? "" : service->image;
  const std::string image = CompanionImage(companion, request.to_version);
  const auto other = request.companion_images.find(image);
  return other == request.companion_images.end() ? image : other->second;
}

std::string SourceImage(const PlannedMember& member) {
  if (member.restores_image.empty()) return member.to_image;
  return RetainedImage(member.project, member.service, member.restores_image);
}

const std::string& PresentImage(const PlanRequest& request, const ServiceView& service) {
  return FileIsAhead(request, service) ? service.container->image : service.image;
}

const std::vector<std::string>& LibraryFolders() {
  static const std::vector<std::string> folders = {"/usr/share/opensearch/lib",
                                                   "/usr/share/wazuh-indexer/lib"};
  return folders;
}

std::string LibraryOf(const std::string& version) { return "opensearch-" + version + ".jar"; }

std::vector<std::string> ProgramPaths(const std::string& version, const std::string& home) {
  std::vector<std::string> folders = LibraryFolders();
  if (!home.empty() && std::ranges::count(folders, home + "/lib") == 0)
    folders.push_back(home + "/lib");
  std::vector<std::string> paths = folders;
  for (const std::string& folder : folders) paths.push_back(folder + "/" + LibraryOf(version));
  return paths;
}

std::vector<std::string> VersionPatterns(const std::string& home) {
  return ProgramPaths("[0-9]*", home);
}

std::optional<Version> VersionInImage(const ImageView& image) {
  std::set<Version> versions;
  for (const std::string& path : image.paths) {
    const size_t begin = path.rfind('-') + 1;
    const auto version = ParseVersion(path.substr(begin, path.rfind('.') - begin));
    if (version && path.ends_with("/" + LibraryOf(version->ToString()))) versions.insert(*version);
  }
  return versions.size() == 1 ? std::optional(*versions.begin()) : std::nullopt;
}

std::string HomeOf(const NodeView& node) {
  const auto home = node.settings.find("path.home");
  return home == node.settings.end() || !home->second.starts_with('/') ? "" : home->second;
}

std::vector<std::string> PluginsAddedByHand(const ServiceView& service, const NodeView& node) {
  std::vector<std::string> names;
  if (!node.plugins) return names;
  for (const auto& plugin : *node.plugins) {
    const auto adds_it = [&plugin](const Difference& one) {
      return one.kind == DifferenceKind::kFile && one.now == "added" &&
             one.name.ends_with("/plugins/" + plugin.first);
    };
    if (std::ranges::any_of(service.differences, adds_it)) names.push_back(plugin.first);
  }
  return names;
}

}  // namespace drover::rollout
