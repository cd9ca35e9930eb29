#include "controller/rollout/checks/mounts.h"

#include <algorithm>
#include "common/base/words.h"
#include "controller/model/version.h"

namespace drover::rollout {
namespace {

constexpr char kDefaultDataPath[] = "/usr/share/opensearch/data";

}  // namespace

bool Covers(const std::string& folder, const std::string& path) {
  return path == folder ||
         (path.starts_with(folder) && (folder.ends_with('/') || path[folder.size()] == '/'));
}

const MountView* MountOf(const ContainerView& container, const std::string& path) {
  const MountView* best = nullptr;
  for (const MountView& mount : container.mounts) {
    if (!Covers(mount.destination, path)) continue;
    if (best == nullptr || mount.destination.size() > best->destination.size()) best = &mount;
  }
  return best;
}

std::vector<std::string> DataPaths(const NodeView& node) {
  if (node.data_paths.empty()) return {kDefaultDataPath};
  return node.data_paths;
}

std::vector<std::string> DataPaths(const ServiceView& service, const NodeView* node) {
  if (node != nullptr) return DataPaths(*node);
  const auto named = service.environment.find("path.data");
  if (named != service.environment.end() && named->second.starts_with('/')) {
    return {named->second.substr(0, named->second.find(','))};
  }
  return {service.image.find("wazuh-indexer") == std::string::npos ? kDefaultDataPath
                                                                   : "/var/lib/wazuh-indexer"};
}

std::string SeveralFolders(const std::string& name, const std::vector<std::string>& paths) {
  if (paths.size() < 2) return "";
  return name + " keeps its data in " + std::to_string(paths.size()) + " directories (" +
         Joined(paths, ", ") + ")";
}

bool IsCopied(const PlanRequest& request, const std::string& from_version, const NodeView& node) {
  if (request.kind != Kind::kUpgrade) return false;
  if (request.strategy == Strategy::kFull) return true;
  const auto from = ParseVersion(from_version);
  const auto to = ParseVersion(request.to_version);
  return from && to && from->major < to->major && node.ManagerEligible();
}

bool LacksNamedVolume(const ContainerView& container, const std::string& path) {
  const MountView* mount = MountOf(container, path);
  return mount == nullptr || mount->anonymous;
}

bool GetsDataVolume(const ServiceView& service, const std::string& path) {
  return service.container && LacksNamedVolume(*service.container, path) &&
         std::ranges::any_of(service.differences, [&path](const Difference& one) {
           return one.kind == DifferenceKind::kMount && one.name == path && !one.next.empty();
         });
}

}  // namespace drover::rollout
