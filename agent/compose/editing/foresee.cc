// What Compose will make of an edit, asked before the file is touched.
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>

#include "agent/compose/editing/image_editor.h"
#include "agent/compose/project/project_catalog.h"
#include "agent/volumes/descriptor.h"

namespace drover::agent {
namespace {

// A text that programs of the agent's user read like a file. It may hold secrets: it is in memory
// alone, and gone with its descriptor.
StatusOr<Descriptor> InMemory(const std::string& text) {
  Descriptor file(memfd_create("compose", MFD_CLOEXEC));
  if (!file.open()) return FileFailure("A file in memory", "created");
  for (size_t at = 0; at < text.size();) {
    const ssize_t wrote = write(file.get(), text.data() + at, text.size() - at);
    if (wrote <= 0) return FileFailure("A file in memory", "written");
    at += static_cast<size_t>(wrote);
  }
  return file;
}

// Has Compose read `copy` in place of the file `path`. False: it finds that one by itself, or
// others by where that one lies.
bool TellCopy(const ProjectFiles& files, const std::string& path, const std::string& copy,
              ProjectPlace* place) {
  if (files.groups.size() != 1 || !files.extended.empty()) return false;
  const auto edited = std::find_if(files.files.begin(), files.files.end(),
                                   [&](const ProjectFile& file) { return file.real_path == path; });
  if (edited == files.files.end()) return false;
  if (place->env_files.empty() && edited->path == files.env_file) place->env_files = {edited->path};
  for (std::vector<std::string>* told : {&place->files, &place->env_files}) {
    const auto it = std::find(told->begin(), told->end(), edited->path);
    if (it == told->end()) continue;
    *it = copy;
    return true;
  }
  return false;
}

}  // namespace

void ProjectCatalog::Foresee(const ProjectPlace& place, const ProjectFiles& files,
                             const ImageEdit& edit, const RunOptions& options) {
  std::map<std::string, std::string> texts = files.Texts();
  texts[edit.path] = edit.new_text;
  const StatusOr<ProjectFiles> next = LoadProjectFiles(place, environment_, texts);
  const StatusOr<Descriptor> copy = InMemory(edit.new_text);
  if (!next.ok() || !copy.ok()) return;
  ProjectPlace told = place;
  const std::string path =
      "/proc/" + std::to_string(getpid()) + "/fd/" + std::to_string(copy->get());
  if (!TellCopy(files, edit.path, path, &told)) return;
  StatusOr<ResolvedConfig> config = Config(told, *next, options);
  // A refusal would speak of the copy: whoever needs the answer then asks again.
  if (config.ok()) Remember(place, *next, std::move(config));
}

}  // namespace drover::agent
