// Pulls the images that a start needs, and that a cleanup may have removed.
#include <algorithm>

#include "agent/compose/editing/traced_image.h"
#include "agent/compose/editing/variables_after_edit.h"
#include "agent/compose/operations/image_operations.h"
#include "agent/compose/project/outcome.h"
#include "agent/compose/project/service_hooks.h"
#include "agent/docker/image_store.h"

namespace drover::agent {
namespace {

// In a registry, the name of a built image may belong to a stranger.
bool IsBuiltByProject(const Prepared& prepared, const std::string& image) {
  return std::ranges::any_of(ServiceNames(prepared.files), [&](const std::string& service) {
    return !BuildFileOf(prepared.files, service).empty() &&
           SameImage(
               image,
               ResolveImage(prepared.files, service).value_or(prepared.place.name + "-" + service));
  });
}

Status MissingImage(const std::string& image, const std::string& user, const Status& cause) {
  return VerbError(v1::OPERATION_ERROR_CODE_IMAGE_NOT_FOUND,
                   "The image " + image + " of " + user +
                       " is not on this host; pull, build or load it there. " +
                       ToOperationError(cause).message());
}

}  // namespace

Status ImageOperations::PullAllowed(const Job& job, const std::string& image,
                                    const std::string& platform) {
  const auto policy = parts_.policy->Current();
  DROVER_RETURN_IF_ERROR(policy->AllowsVerb("PullImage"));
  DROVER_RETURN_IF_ERROR(policy->AllowsImage(image));
  v1::StartOperation order;
  order.mutable_verb()->mutable_pull_image()->set_image(image);
  return Pull({order, job.progress, job.stop, job.deadline}, platform).status();
}

Status ImageOperations::PullExtraImages(const Job& job, const Prepared& prepared,
                                        const std::string& service, const std::string& next_image) {
  std::vector<std::string> images = ExtraImages(prepared.files, service);
  if (!images.empty() && !next_image.empty()) {
    ProjectPlace place = prepared.place;
    for (const auto& [name, value] : VariablesAfterEdit(
             place, prepared.files, parts_.catalog->environment(), service, next_image)) {
      place.shell[name] = value;
    }
    DROVER_ASSIGN_OR_RETURN(const ProjectFiles edited, parts_.catalog->Open(place));
    std::ranges::copy(ExtraImages(edited, service), std::back_inserter(images));
  }
  for (const std::string& image : images) {
    Status status = parts_.engine->InspectImage(image).status();
    if (status.code() == StatusCode::kUnavailable) return status;
    if (status.code() == StatusCode::kNotFound && !IsBuiltByProject(prepared, image))
      status = PullAllowed(job, image, PlatformOf(prepared.files, service));
    if (!status.ok()) return MissingImage(image, "a hook or mount of " + service, status);
  }
  return OkStatus();
}

StatusOr<std::string> ImageOperations::PullSavedImage(const Job& job, const SavedContainer& saved) {
  Engine* const engine = parts_.engine;
  const ContainerDetail& container = saved.container;
  StatusOr<ImageDetail> image = engine->InspectImage(LocalImageId(engine, container));
  if (image.status().code() == StatusCode::kUnavailable) return image.status();
  for (const std::string& source : saved.image_sources) {
    if (image.ok()) break;
    const Status pulled = PullAllowed(job, source, saved.platform);
    image = pulled.ok() ? engine->InspectImage(source) : pulled;
    if (image.ok() && !HasImage(container, *image))
      image = NotFound("The registry has another image as " + source + " now");
  }
  if (!image.ok()) return MissingImage(container.image, "the previous container", image.status());
  const StatusOr<ImageDetail> tagged = engine->InspectImage(container.image);
  const bool has_tag = tagged.status().code() == StatusCode::kNotFound
                           ? engine->TagImage(image->id, container.image).ok()
                           : tagged.ok() && HasImage(container, *tagged);
  return has_tag ? container.image : image->id;
}

}  // namespace drover::agent
