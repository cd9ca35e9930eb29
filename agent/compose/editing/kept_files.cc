#include "agent/compose/editing/kept_files.h"

#include <algorithm>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <system_error>
#include <utility>
#include <vector>

#include "common/base/files.h"
#include "common/crypto/crypto.h"

namespace drover::agent {
namespace {

namespace fs = std::filesystem;
using nlohmann::json;

constexpr size_t kMaxKept = 500;
constexpr char kSuffix[] = ".kept";

Status Damaged(const std::string& path) {
  return DataLoss(path + " is damaged; restore the Compose file manually");
}

StatusOr<KeptFile> ReadKept(const std::string& path) {
  DROVER_ASSIGN_OR_RETURN(const std::string text, ReadFile(path));
  const size_t end = text.find('\n');
  if (end == std::string::npos) return Damaged(path);
  try {
    const json about = json::parse(text.substr(0, end));
    KeptFile file;
    file.operation_id = about.at("operation_id").get<std::string>();
    file.project = about.at("project").get<std::string>();
    file.path = about.at("path").get<std::string>();
    file.old_sha256 = about.at("old_sha256").get<std::string>();
    file.new_sha256 = about.at("new_sha256").get<std::string>();
    file.old_image = about.at("old_image").get<std::string>();
    file.service = about.value("service", "");
    file.old_text = text.substr(end + 1);
    if (crypto::Sha256Hex(file.old_text) != file.old_sha256) return Damaged(path);
    return file;
  } catch (const json::exception&) {
    return Damaged(path);
  }
}

}  // namespace

// An operation id has slashes; its hash is a name on any file system.
std::string KeptFiles::PathOf(const std::string& operation_id) const {
  return folder_ + "/" + crypto::Sha256Hex(operation_id) + kSuffix;
}

Status KeptFiles::Keep(const KeptFile& file) {
  const json about = {{"operation_id", file.operation_id},
                      {"project", file.project},
                      {"path", file.path},
                      {"old_sha256", file.old_sha256},
                      {"new_sha256", file.new_sha256},
                      {"old_image", file.old_image},
                      {"service", file.service}};
  const std::string line = about.dump(-1, ' ', false, json::error_handler_t::replace);
  DROVER_RETURN_IF_ERROR(
      WriteFileAtomically(PathOf(file.operation_id), line + "\n" + file.old_text, 0600));
  DropOldest();
  return OkStatus();
}

StatusOr<KeptFile> KeptFiles::Find(const std::string& operation_id) const {
  StatusOr<KeptFile> file = ReadKept(PathOf(operation_id));
  if (file.ok() && file->operation_id != operation_id) return Damaged(PathOf(operation_id));
  return file;
}

std::optional<KeptFile> KeptFiles::Newest(const std::function<bool(const KeptFile&)>& is_it) const {
  for (const std::string& path : Paths()) {
    StatusOr<KeptFile> file = ReadKept(path);
    if (file.ok() && is_it(*file)) return *std::move(file);
  }
  return std::nullopt;
}

std::vector<std::string> KeptFiles::Paths() const {
  std::error_code error;
  std::vector<std::pair<fs::file_time_type, std::string>> kept;
  for (fs::directory_iterator it(folder_, error), end; !error && it != end; it.increment(error)) {
    if (it->path().extension() != kSuffix) continue;
    kept.emplace_back(it->last_write_time(error), it->path().string());
  }
  std::sort(kept.rbegin(), kept.rend());
  std::vector<std::string> paths;
  paths.reserve(kept.size());
  for (auto& [time, path] : kept) paths.push_back(std::move(path));
  return paths;
}

void KeptFiles::DropOldest() const {
  const std::vector<std::string> paths = Paths();
  std::error_code error;
  for (size_t i = kMaxKept; i < paths.size(); ++i) fs::remove(paths[i], error);
}

}  // namespace drover::agent
