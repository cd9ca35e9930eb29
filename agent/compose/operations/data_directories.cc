#include "agent/compose/operations/data_directories.h"

#include <re2/re2.h>
#include <algorithm>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <system_error>
#include <vector>

#include "agent/compose/containers/settle.h"
#include "agent/compose/containers/stopped_folder.h"
#include "agent/compose/project/discovery.h"
#include "agent/compose/project/outcome.h"
#include "agent/policy/policy.h"
#include "agent/volumes/node_metadata.h"
#include "common/base/files.h"
#include "common/crypto/crypto.h"

namespace drover::agent {
namespace {

// One file for each service.
std::string DataRecordPath(const std::string& state_dir, const ContainerDetail& container) {
  return state_dir + "/" +
         crypto::Sha256Hex(Label(container.labels, kProjectLabel) + "/" +
                           Label(container.labels, kServiceLabel)) +
         ".stopped";
}

std::string RunOfContainer(const ContainerDetail& container) {
  return container.id + "@" + std::to_string(ToUnixMillis(container.started_at));
}

bool HasDataFiles(const std::string& directory) {
  std::error_code error;
  for (std::filesystem::directory_iterator entry(directory, error), end; !error && entry != end;
       entry.increment(error)) {
    if (entry->path().filename() != "lost+found") return true;
  }
  return false;
}

bool HasDataAt(Engine* engine, const ContainerDetail& container, const std::string& path) {
  const StatusOr<std::string> directory = FolderAt(engine, container, path, /*to_change=*/false);
  return directory.ok() && HasDataFiles(*directory);
}

nlohmann::json ReadDataRecord(const std::string& state_dir, const ContainerDetail& container) {
  const std::string text = ReadFile(DataRecordPath(state_dir, container)).value_or("");
  const nlohmann::json record = nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/false);
  return record.is_object() ? record : nlohmann::json::object();
}

std::vector<std::string> PathsThatLackData(const std::string& state_dir, Engine* engine,
                                           const ContainerDetail& container) {
  auto paths = ReadDataRecord(state_dir, container).value("paths", std::vector<std::string>());
  std::erase_if(paths, [&](const std::string& path) { return HasDataAt(engine, container, path); });
  return paths;
}

}  // namespace

Status RecordDataDirectories(const std::string& state_dir, Engine* engine,
                             const MountIdentity& mounts, const ContainerDetail& container,
                             const v1::Kept& kept) {
  if (kept.paths().empty()) return OkStatus();
  std::vector<std::string> directories;
  for (const ContainerMount& mount : container.mounts) {
    const bool holds_data = std::ranges::any_of(kept.paths(), [&mount](const std::string& path) {
      return LiesUnder(path, mount.destination) || LiesUnder(mount.destination, path);
    });
    const std::string directory = holds_data ? mounts.HostPath(mount) : "";
    if (!directory.empty() && HasDataFiles(directory)) directories.push_back(directory);
  }
  std::vector<std::string> paths;
  for (const std::string& path : kept.paths()) {
    if (HasDataAt(engine, container, path)) paths.push_back(path);
  }
  const nlohmann::json record = {
      {"run", RunOfContainer(container)}, {"directories", directories}, {"paths", paths}};
  return WriteFileAtomically(DataRecordPath(state_dir, container), record.dump(), 0600);
}

Status CheckDataDirectories(const std::string& state_dir, const ContainerDetail& container) {
  const nlohmann::json record = ReadDataRecord(state_dir, container);
  if (record.value("run", "") != RunOfContainer(container)) return OkStatus();
  for (const std::string& directory : record.value("directories", std::vector<std::string>())) {
    if (HasDataFiles(directory)) continue;
    return VerbError(v1::OPERATION_ERROR_CODE_INVALID_PROJECT,
                     "The container " + container.name + " was not started: its data directory " +
                         directory +
                         " had files when it was stopped, and is empty or missing now; check that "
                         "its disk is mounted");
  }
  return OkStatus();
}

Status CheckDataIsMounted(const std::string& state_dir, Engine* engine,
                          const ContainerDetail& container, const v1::Kept& kept) {
  for (const std::string& path : PathsThatLackData(state_dir, engine, container)) {
    if (std::ranges::count(kept.paths(), path) == 0) continue;
    return VerbError(v1::OPERATION_ERROR_CODE_INVALID_PROJECT,
                     "The container " + container.name + " would start without its data: " + path +
                         " is empty or unreadable now. Make the Compose file mount the previous "
                         "volume there; if that was removed, list the backups: drover leftovers");
  }
  return OkStatus();
}

Status CheckDataVersion(Engine* engine, const ContainerDetail& container, const v1::Kept& kept) {
  int64_t major = 0, minor = 0, patch = 0;
  if (!RE2::FullMatch(kept.version(), R"((\d+)\.(\d+)\.(\d+))", &major, &minor, &patch))
    return OkStatus();
  // As OpenSearch's Version class numbers a release.
  const int64_t id = ((major * 1'000'000) + (minor * 10'000) + (patch * 100) + 99) | 0x08000000;
  for (const std::string& path : kept.paths()) {
    const StatusOr<std::string> directory = FolderAt(engine, container, path, /*to_change=*/false);
    if (!directory.ok() ||
        ReadNodeMetadata(*directory).node.value_or(NameAndVersion()).version <= id)
      continue;
    return VerbError(v1::OPERATION_ERROR_CODE_NEWER_DATA,
                     "The container " + container.name + " was not started: a newer version than " +
                         kept.version() + " has opened its data");
  }
  return OkStatus();
}

bool WasCreatedWithoutData(const std::string& state_dir, Engine* engine,
                           const ContainerDetail& container) {
  return !Ran(container) && !PathsThatLackData(state_dir, engine, container).empty();
}

}  // namespace drover::agent
