#include "controller/rollout/planning/snapshots/own_repository.h"

#include <algorithm>

#include "controller/model/version.h"
#include "controller/rollout/checks/checks.h"

namespace drover::rollout {
namespace {

constexpr char kMark[] = "drover-";

std::string FolderOf(const RepositoryView& repository) {
  const auto found = repository.settings.find(FolderSetting(repository.type));
  return found == repository.settings.end() ? "" : found->second;
}

}  // namespace

std::string FolderSetting(const std::string& type) {
  if (type == "fs") return "location";
  if (type == "s3" || type == "azure" || type == "gcs") return "base_path";
  return "";
}

std::string OwnRepositoryName(const std::string& parent, const std::string& snapshot) {
  return parent + "-" + snapshot;
}

std::string UpgradeFolderName(const RepositorySpec& spec) {
  if (spec.auto_folder) return "auto";
  return spec.shared_folder ? "shared" : "own";
}

bool CanShareRepository(const PlanRequest& request, const ClusterObservation& cluster) {
  const auto from = LowestVersion(cluster);
  const auto to =
      ParseVersion(request.final_version.empty() ? request.to_version : request.final_version);
  if (!from || !to) return false;
  return from->major == to->major || (from->major == 1 && from->minor == 3 && to->major == 2) ||
         (from->major == 2 && from->minor == 19 && to->major == 3);
}

bool UsesOwnRepository(const PlanRequest& request, const ClusterSpec& spec, const World& world) {
  const RepositorySpec& wanted = spec.snapshot;
  if (request.kind != Kind::kUpgrade || request.adopt || wanted.shared_folder) return false;
  if (wanted.auto_folder && CanShareRepository(request, world.cluster)) return false;
  const std::string& type = world.repository.exists ? world.repository.type : wanted.type;
  return !wanted.repository.empty() && !FolderSetting(type).empty();
}

std::optional<RepositorySpec> OwnRepository(const RepositoryView& parent, const std::string& name) {
  const std::string setting = FolderSetting(parent.type);
  if (setting.empty() || !name.starts_with(parent.name + "-")) return std::nullopt;
  const std::string snapshot = name.substr(parent.name.size() + 1);
  RepositorySpec own;
  own.repository = name;
  own.type = parent.type;
  own.settings = parent.settings;
  std::string folder = FolderOf(parent);
  while (!folder.empty() && folder.back() == '/') folder.pop_back();
  own.settings[setting] = folder.empty() ? snapshot : folder + "/" + snapshot;
  return own;
}

bool IsOwnRepository(const RepositoryView& repository, const std::string& parent) {
  const std::string start = parent + "-";
  if (!repository.name.starts_with(start + kMark)) return false;
  const std::string snapshot = repository.name.substr(start.size());
  const std::string folder = FolderOf(repository);
  return folder == snapshot || folder.ends_with("/" + snapshot);
}

std::vector<RepositoryView> WritableRepositories(const StatusOr<std::vector<RepositoryView>>& all) {
  if (!all.ok()) return {};
  std::vector<RepositoryView> found;
  for (const RepositoryView& one : *all) {
    const auto is_parent = [&one](const RepositoryView& other) {
      return IsOwnRepository(one, other.name);
    };
    if ((one.type == "fs" || one.type == "s3") && std::ranges::none_of(*all, is_parent) &&
        !IsReadOnly(one))
      found.emplace_back().name = one.name;
  }
  std::ranges::sort(found, {}, &RepositoryView::name);
  return found;
}

std::vector<std::string> NotVerifiedBy(const std::vector<NodeView>& nodes,
                                       const RepositoryView& repository) {
  const auto& ids = repository.verified_node_ids;
  std::vector<std::string> missing;
  for (const NodeView& node : nodes) {
    if (!node.HoldsData() && !node.ManagerEligible()) continue;
    if (std::find(ids.begin(), ids.end(), node.id) == ids.end()) missing.push_back(node.name);
  }
  std::sort(missing.begin(), missing.end());
  return missing;
}

bool IsReadOnly(const RepositoryView& repository) {
  return IsTrue(repository.settings, "readonly");
}

}  // namespace drover::rollout
