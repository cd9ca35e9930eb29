#include "agent/compose/containers/closing.h"

#include <algorithm>
#include <set>
#include <utility>

#include "agent/compose/containers/container_variable.h"
#include "agent/compose/containers/next_container.h"
#include "agent/docker/create_request.h"

#include "common/crypto/crypto.h"

namespace drover::agent {
namespace {

constexpr char kSettingsName[] = "/opensearch.yml";

std::set<std::string> SettingsFilesOf(const ContainerDetail& container) {
  std::set<std::string> paths;
  for (const char* directory : {"/usr/share/opensearch/config", "/usr/share/wazuh-indexer/config",
                                "/usr/share/wazuh-indexer"})
    paths.insert(std::string(directory) + kSettingsName);
  if (const std::string set = ContainerVariable(container, "OPENSEARCH_PATH_CONF"); !set.empty())
    paths.insert(CleanPath(set + kSettingsName));
  for (const ContainerMount& mount : container.mounts) {
    if (mount.destination.ends_with(kSettingsName)) paths.insert(mount.destination);
  }
  return paths;
}

// No value if there is no valid file. The controller sees whether the node is closed without it.
std::optional<InlineFile> ClosedSettings(Engine* engine, const std::string& container,
                                         const std::string& path, uint16_t port,
                                         bool without_jobs) {
  v1::StartRehearsal order;
  order.add_inherited_environment("*");
  (*order.mutable_settings()->mutable_values())[kHttpPortSetting] = std::to_string(port);
  if (without_jobs) (*order.mutable_settings()->mutable_values())[kJobPageSetting] = "0";
  StatusOr<InlineFile> file = engine->ReadContainerFile(container, path);
  std::optional<std::string> content =
      file.ok() ? WithSettings(file->content, order) : std::nullopt;
  if (!content) return std::nullopt;
  file->content = *std::move(content);
  return *std::move(file);
}

}  // namespace

uint16_t ClosedPortOf(const std::string& project, const std::string& service) {
  constexpr uint16_t kFirst = 20'000, kCount = 10'000;
  const std::string digits = crypto::Sha256Hex(project + "/" + service).substr(0, 7);
  return static_cast<uint16_t>(kFirst + (std::stoul(digits, nullptr, 16) % kCount));
}

StatusOr<ReplacedFiles> CloseMountedSettings(Engine* engine,
                                             const std::optional<ContainerDetail>& before,
                                             uint16_t port, const std::string& directory,
                                             bool without_jobs) {
  ReplacedFiles replaced;
  if (!before) return replaced;
  for (const std::string& path : SettingsFilesOf(*before)) {
    if (MountAt(before->mounts, path) == nullptr) continue;
    if (const auto file = ClosedSettings(engine, before->id, path, port, without_jobs))
      DROVER_RETURN_IF_ERROR(replaced.AddMount(*file, path, directory));
  }
  return replaced;
}

void CloseOwnSettings(Engine* engine, const std::string& id, uint16_t port, bool without_jobs) {
  const StatusOr<ContainerDetail> container = engine->InspectContainer(id);
  if (!container.ok()) return;
  for (const std::string& path : SettingsFilesOf(*container)) {
    if (MountAt(container->mounts, path) != nullptr) continue;
    if (const auto file = ClosedSettings(engine, id, path, port, without_jobs))
      engine->WriteContainerFile(id, *file).IgnoreError();
  }
}

StatusOr<bool> HasJobScheduler(Engine* engine, const std::string& image) {
  DROVER_ASSIGN_OR_RETURN(
      const std::vector<std::string> found,
      engine->FindInImage(image,
                          {"/usr/share/opensearch/plugins/opensearch-job-scheduler",
                           "/usr/share/wazuh-indexer/plugins/opensearch-job-scheduler"},
                          {std::chrono::steady_clock::now() + std::chrono::minutes(1)}));
  return !found.empty();
}

void DropDifferencesOfClosing(const ContainerDetail& container, v1::Service* service) {
  if (container.closed_port == 0) return;
  auto& all = *service->mutable_differences();
  const auto is_explained = [](const v1::Difference& one) {
    return one.kind() == v1::DIFFERENCE_KIND_MOUNT ? one.name().ends_with(kSettingsName)
                                                   : one.kind() != v1::DIFFERENCE_KIND_IMAGE;
  };
  all.erase(std::remove_if(all.begin(), all.end(), is_explained), all.end());
}

}  // namespace drover::agent
