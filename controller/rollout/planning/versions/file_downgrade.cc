#include "controller/rollout/planning/versions/file_downgrade.h"

#include <algorithm>

#include "controller/model/version.h"
#include "controller/rollout/planning/versions/releases.h"

namespace drover::rollout {

namespace {

// How the version in the files compares with that of the container; 0 if that cannot be told.
int CompareFileVersion(const ServiceView& service) {
  if (!service.container) return 0;
  const std::string& image = service.container->image;
  const auto named = ParseVersionTag(service.image);
  const auto runs = ParseVersionTag(image);
  if (!named || !runs || named->version == runs->version ||
      ParseImage(service.image).repository != ParseImage(image).repository)
    return 0;
  return named->version < runs->version ? -1 : 1;
}

}  // namespace

bool FileNamesOlderVersion(const ServiceView& service) {
  return service.container && service.container->state == "running" &&
         CompareFileVersion(service) < 0;
}

std::vector<MemberSpec> FindFileDowngrades(const ClusterSpec& spec, const World& world) {
  std::vector<MemberSpec> found;
  if (spec.service) return found;
  for (const MemberSpec& node : spec.members) {
    const ServiceView* service = world.KnownService(node);
    if (service != nullptr && FileNamesOlderVersion(*service)) found.push_back(node);
  }
  return found;
}

std::vector<FileAhead> FindFilesAhead(const ClusterSpec& spec, const World& world) {
  std::vector<FileAhead> found;
  if (spec.service) return found;
  for (const MemberSpec& node : spec.members) {
    const ServiceView* service = world.KnownService(node);
    if (service == nullptr || !service->container || CompareFileVersion(*service) <= 0) continue;
    if (const auto named = ParseVersionTag(service->image))
      found.push_back({node, service->container->image, named->version.ToString()});
  }
  return found;
}

std::string DescribeFileDowngrade(const ProjectView& project, const ServiceView& service) {
  const auto edit = std::ranges::find(project.edits, service.name, &ImageEdit::service);
  const std::string file = edit != project.edits.end() && edit->line > 0
                               ? edit->path + ":" + std::to_string(edit->line)
                               : "the Compose file in " + project.working_dir;
  return file + " names " + ParseImage(service.image).tag + ", but " +
         ParseImage(service.container.value_or(ContainerView()).image).tag +
         " has written the data, so the node would not start with this file";
}

std::string FileDowngradeRemedy(const ServiceView& service) {
  return "before the next `docker compose up`, change the image back to " +
         service.container->image + "; if the file comes from Git, commit that";
}

}  // namespace drover::rollout
