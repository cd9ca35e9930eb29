#include "agent/compose/containers/definition.h"

#include <algorithm>

#include "agent/compose/containers/next_container.h"
#include "agent/docker/create_request.h"
#include "agent/docker/image_store.h"

namespace drover::agent {
namespace {

// NOT_FOUND if the file at `path` is not from Compose.
StatusOr<InlineFile> CopiedFileAt(Engine* engine, const ContainerDetail& container,
                                  const std::string& path,
                                  const std::vector<InlineFile>& configured) {
  const ContainerMount* mount = MountAt(container.mounts, path);
  const auto wanted = std::ranges::find(configured, path, &InlineFile::path);
  if (mount != nullptr &&
      (mount->destination == path || !mount->writable || wanted == configured.end()))
    return NotFound(path);
  DROVER_ASSIGN_OR_RETURN(const FileStat stat, engine->StatFile(container.id, path));
  // An archive has whole seconds.
  if (stat.directory || stat.modified < container.created_at - Millis(1000)) return NotFound(path);
  DROVER_ASSIGN_OR_RETURN(InlineFile file, engine->ReadContainerFile(container.id, path));
  if (stat.whole_second) return file;
  // The entrypoint has edited it, and will do so again. Its mode shows where it came from.
  if (wanted == configured.end() || wanted->mode != file.mode) return NotFound(path);
  return *wanted;
}

}  // namespace

std::vector<InlineFile> InlineFilesOf(const ResolvedService& service, const ProjectFiles& files) {
  std::vector<InlineFile> result;
  for (auto [file, variable] : service.inline_files) {
    for (const FileGroup& group : files.groups) {
      if (!file.content.empty()) break;
      file.content =
          group.variables.Find(variable).value_or(std::nullopt).value_or(TracedText()).text;
    }
    if (!file.content.empty()) result.push_back(std::move(file));
  }
  return result;
}

StatusOr<ContainerPreview> ExistingDefinition(Engine* engine, const ContainerDetail& container,
                                              const ResolvedService& service,
                                              const ProjectFiles& files) {
  ContainerPreview definition{.fields = container.fields, .mounts = container.mounts};
  definition.fields[{"Name"}] = container.name;
  DROVER_ASSIGN_OR_RETURN(definition.request, engine->ReadDefinition(container.id));
  const std::vector<InlineFile> configured = InlineFilesOf(service, files);
  for (const std::string& path : service.configs) {
    StatusOr<InlineFile> file = CopiedFileAt(engine, container, path, configured);
    if (file.status().code() == StatusCode::kNotFound) continue;
    DROVER_RETURN_IF_ERROR(file.status());
    definition.files.push_back(*std::move(file));
  }
  return definition;
}

Status ProveRecreation(Engine* engine, const ContainerDetail& container) {
  DROVER_ASSIGN_OR_RETURN(std::string request, engine->ReadDefinition(container.id));
  DROVER_ASSIGN_OR_RETURN(request, WithImage(request, LocalImageId(engine, container)));
  DROVER_ASSIGN_OR_RETURN(request, ProbeRequest(request));
  // It has the real mounts, so it gets no files.
  DROVER_ASSIGN_OR_RETURN(const std::string id, engine->CreateFromRequest("", request, {}));
  return engine->RemoveStopped(id);
}

}  // namespace drover::agent
