#include "agent/compose/project/container_place.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <system_error>

#include "agent/compose/project/discovery.h"
#include "agent/policy/policy.h"
#include "common/base/files.h"
#include "common/base/words.h"

namespace drover::agent {
namespace {

namespace fs = std::filesystem;

// As deep as an operator may have been below the project's folder.
constexpr int kMaxBelow = 8;

std::vector<std::string> From(const std::string& folder, const std::vector<std::string>& paths) {
  std::vector<std::string> result;
  // An absolute path stays as it is, and so does `-`.
  for (const std::string& path : paths) {
    result.push_back(path == "-" ? path : CleanPath(fs::path(folder) / path));
  }
  return result;
}

// The folder in which docker-compose 1.x was started, to which its labels are relative: the
// project's own or one above it. Nothing where that cannot be told.
std::optional<std::string> StartFolder(const std::string& working_dir,
                                       const std::vector<std::string>& files) {
  const std::string folder = CleanPath(working_dir);
  if (files.empty() || files[0][0] == '/') return folder;
  std::vector<std::string> above;
  for (fs::path base = folder;; base = base.parent_path()) {
    above.push_back(base.string());
    if (base == base.root_path() || !base.has_parent_path()) break;
  }
  for (const std::string& base : above) {
    if (CleanPath((fs::path(base) / files[0]).lexically_normal().parent_path()) == folder)
      return base;
  }
  // With --project-directory the files may lie anywhere.
  for (const std::string& base : above) {
    const std::vector<std::string> paths = From(base, files);
    if (std::all_of(paths.begin(), paths.end(), IsFile)) return base;
  }
  return std::nullopt;
}

// Started below the project's folder, docker-compose 1.x names "../docker-compose.yml". Which
// folder that was is not known, and does not matter for such paths.
std::string SomeFolderBelow(const std::string& working_dir, const std::string& file) {
  fs::path base = working_dir;
  for (int i = 0; i < kMaxBelow; ++i) {
    base /= "(a folder below)";
    if (CleanPath((base / file).lexically_normal().parent_path()) == CleanPath(working_dir)) {
      return base.string();
    }
  }
  return working_dir;
}

// Until 1.27 `--env-file` was relative to the project's folder.
bool EnvFileIsOfProject(const std::string& version) {
  return version.rfind("1.", 0) == 0 && std::atoi(version.c_str() + 2) < 28;
}

Status Missing(const ContainerSummary& container, const std::string& what) {
  return NotFound("The container " + container.name + " was started with " + what +
                  "; restore the file, or recreate " + Label(container.labels, kServiceLabel) +
                  " from the current files. Drover cannot manage it until then");
}

Status AllThere(const ContainerSummary& container, const ProjectPlace& place) {
  if (place.files.empty() || std::count(place.files.begin(), place.files.end(), "-") > 0) {
    return Missing(container, "a Compose file from standard input (-f -), which was not saved");
  }
  for (const std::string& path : place.files) {
    if (!IsFile(path))
      return Missing(container, "the Compose file " + path + ", which no longer exists");
  }
  for (const std::string& path : place.env_files) {
    if (!IsFile(path))
      return Missing(container, "the env file " + path + ", which no longer exists");
  }
  return OkStatus();
}

std::vector<std::string> Resolved(const std::vector<std::string>& paths) {
  std::vector<std::string> result;
  for (const std::string& path : paths) result.push_back(ResolvePath(path).value_or(path));
  return result;
}

}  // namespace

ProjectPlace PlaceOfContainer(const ContainerSummary& container) {
  ProjectPlace place;
  place.name = Label(container.labels, kProjectLabel);
  place.working_dir = Label(container.labels, kWorkingDirLabel);
  place.made_by = Label(container.labels, kVersionLabel);
  place.container = container.id;
  const std::vector<std::string> files = Split(Label(container.labels, kConfigFilesLabel), ',');
  const std::vector<std::string> env_files =
      Split(Label(container.labels, kEnvironmentFileLabel), ',');
  const std::optional<std::string> start = StartFolder(place.working_dir, files);
  const std::string base = start ? *start : SomeFolderBelow(place.working_dir, files[0]);
  if (start && *start != CleanPath(place.working_dir)) place.started_in = *start;
  place.files = From(base, files);
  place.env_files = From(EnvFileIsOfProject(place.made_by) ? place.working_dir : base, env_files);
  place.error = Message(AllThere(container, place));
  return place;
}

bool SameFiles(const ProjectPlace& a, const ProjectPlace& b) {
  return Resolved({a.working_dir}) == Resolved({b.working_dir}) &&
         Resolved(a.files) == Resolved(b.files) && Resolved(a.env_files) == Resolved(b.env_files);
}

}  // namespace drover::agent
