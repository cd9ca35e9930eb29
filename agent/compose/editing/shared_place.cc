#include "agent/compose/editing/shared_place.h"

#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <map>

#include "agent/compose/editing/traced_image.h"
#include "agent/docker/image_reference.h"
#include "agent/docker/image_store.h"
#include "common/base/words.h"

namespace drover::agent {

std::vector<ImageChange> ImageChanges(const std::vector<ReadWay>& ways,
                                      const Variables::Environment& environment,
                                      const std::string& path, const std::string& text) {
  std::vector<ImageChange> changes;
  for (const ReadWay& way : ways) {
    if (!way.files.ok()) continue;
    std::map<std::string, std::string> texts = way.files->Texts();
    const auto file = texts.find(path);
    if (file == texts.end()) continue;
    // `way.files` may have been read before the shell variables of `way.place` were known.
    const StatusOr<ProjectFiles> before = LoadProjectFiles(way.place, environment, texts);
    file->second = text;
    const StatusOr<ProjectFiles> after = LoadProjectFiles(way.place, environment, texts);
    if (!before.ok() || !after.ok()) continue;
    std::map<std::string, std::string> next = AllImages(*after);
    for (const auto& [service, image] : AllImages(*before)) {
      if (next[service] == image || WayOf(ways, service) != &way) continue;
      changes.push_back({service, image, next[service]});
    }
  }
  return changes;
}

bool IsOfImage(Engine* engine, const std::string& container, const std::string& image) {
  const StatusOr<ContainerDetail> detail = engine->InspectContainer(container);
  if (!detail.ok()) return false;
  if (SameImage(detail->image, image)) return true;
  if (!ParseImageReference(image).ok()) return false;
  const StatusOr<ImageDetail> here = engine->InspectImage(image);
  return here.ok() && HasImage(*detail, *here);
}

std::string SharedWith(const std::string& service, const std::string& path,
                       const std::vector<std::string>& others) {
  const std::string names = Joined(others, ", ");
  return "The tag of " + service + " in " + path +
         " is shared with other services whose image would change too: " + names +
         "; give each service a tag of its own";
}

Status MayReplace(const std::string& path) {
  const std::string folder = std::filesystem::path(path).parent_path().string();
  return ReplaceObstacle(path, ::access(folder.c_str(), W_OK) == 0 ? 0 : errno);
}

Status ReplaceObstacle(const std::string& path, int error) {
  if (error == 0) return OkStatus();
  const std::string folder = std::filesystem::path(path).parent_path().string();
  if (error == EROFS) {
    return FailedPrecondition(path +
                              " cannot be written: its file system is read-only for the agent. If "
                              "systemd runs the agent, add ReadWritePaths=" +
                              folder + " (systemctl edit drover-agent) and restart it");
  }
  return FailedPrecondition(path + " cannot be written: " + std::strerror(error) +
                            "; give the agent's user write permission on " + folder);
}

}  // namespace drover::agent
