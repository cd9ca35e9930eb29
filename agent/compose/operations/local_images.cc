// Images that come from no registry: built on the host, or retained there for a rollback.
#include <string>
#include <vector>

#include "agent/compose/editing/traced_image.h"
#include "agent/compose/operations/image_operations.h"
#include "agent/compose/project/outcome.h"
#include "agent/docker/image_reference.h"
#include "agent/docker/image_store.h"
#include "common/base/retained_image.h"
#include "common/rpc/proto_time.h"

namespace drover::agent {
namespace {

// The reverse of RetainedImage. False for any other tag; Podman puts a registry in front.
bool ReadRetainedTag(const std::string& reference, v1::Leftover* leftover) {
  const StatusOr<ImageReference> image = ParseImageReference(reference);
  if (!image.ok() || image->name.substr(image->name.rfind('/') + 1) != kRetainedRepository) {
    return false;
  }
  const size_t first = image->tag.find('.');
  const size_t last = image->tag.rfind('.');
  if (first == last) return false;
  leftover->set_kind(v1::LEFTOVER_KIND_IMAGE);
  leftover->set_project(image->tag.substr(0, first));
  leftover->set_service(image->tag.substr(first + 1, last - first - 1));
  leftover->set_name(image->tag.substr(last + 1));
  leftover->set_path(reference);
  return true;
}

StatusOr<std::string> RetainedTag(const std::string& project, const std::string& service,
                                  const std::string& name) {
  std::string tag = RetainedImage(project, service, name);
  if (name.find_first_of("./:@") == std::string::npos && ParseImageReference(tag).ok()) return tag;
  return VerbError(v1::OPERATION_ERROR_CODE_POLICY_DENIED,
                   "\"" + tag.substr(0, 200) + "\" is not a valid tag for a retained image");
}

}  // namespace

// Repeating it changes nothing: the first image retained under a name stays.
Status ImageOperations::RetainImage(const Prepared& prepared, const v1::UseLocalImage& verb) {
  const std::string& project = prepared.place.name;
  DROVER_ASSIGN_OR_RETURN(const std::string tag,
                          RetainedTag(project, verb.service(), verb.retain_as()));
  Status exists = parts_.engine->InspectImage(tag).status();
  const ContainerSummary* container = prepared.scan.ContainerOf(project, verb.service());
  if (exists.code() != StatusCode::kNotFound) return exists;
  if (container == nullptr) return OkStatus();
  DROVER_ASSIGN_OR_RETURN(const ContainerDetail detail,
                          parts_.engine->InspectContainer(container->id));
  // Or an image that the policy does not allow could later be restored under a name that it does.
  DROVER_RETURN_IF_ERROR(parts_.policy->Current()->AllowsImage(detail.image));
  Status tagged = parts_.engine->TagImage(LocalImageId(parts_.engine, detail), tag);
  if (tagged.code() != StatusCode::kNotFound) return tagged;
  return VerbError(v1::OPERATION_ERROR_CODE_IMAGE_NOT_FOUND,
                   "The image that " + detail.name +
                       " runs is no longer on this host, so it cannot be retained; plan again");
}

StatusOr<v1::OperationEnd> ImageOperations::UseLocalImage(const Prepared& prepared,
                                                          const v1::UseLocalImage& verb) {
  std::string source = verb.image();
  if (!verb.restore().empty()) {
    DROVER_ASSIGN_OR_RETURN(source,
                            RetainedTag(prepared.place.name, verb.service(), verb.restore()));
  }
  const StatusOr<ImageDetail> image = parts_.engine->InspectImage(source);
  if (image.status().code() == StatusCode::kNotFound) {
    const std::string build_file = BuildFileOf(prepared.files, verb.service());
    return VerbError(v1::OPERATION_ERROR_CODE_IMAGE_NOT_FOUND,
                     "The image " + source + " is not on this host; " +
                         (build_file.empty() || !verb.restore().empty()
                              ? "plan again"
                              : BuiltHere(verb.service(), build_file)));
  }
  DROVER_RETURN_IF_ERROR(image.status());
  if (!verb.retain_as().empty()) DROVER_RETURN_IF_ERROR(RetainImage(prepared, verb));
  if (!verb.restore().empty()) {
    DROVER_RETURN_IF_ERROR(parts_.engine->TagImage(image->id, verb.image()));
  }
  // No digest: images that were built on different hosts differ.
  v1::OperationEnd end = Succeeded();
  end.mutable_pull_image()->set_image_id(image->id);
  end.mutable_pull_image()->set_was_present(true);
  return end;
}

StatusOr<std::string> ImageToStart(ProjectCatalog* catalog, const Prepared& prepared,
                                   const std::string& service) {
  const bool unnamed = !FindImageSite(prepared.files, service).ok();
  if (!unnamed || BuildFileOf(prepared.files, service).empty()) {
    DROVER_RETURN_IF_ERROR(CheckVariables(prepared.files, service, ""));
    return ResolveImage(prepared.files, service);
  }
  RunOptions options;
  options.deadline = std::chrono::steady_clock::now() + Millis(60'000);
  DROVER_ASSIGN_OR_RETURN(const auto config,
                          catalog->Resolve(prepared.place, prepared.files, options));
  const auto found = config->services.find(service);
  if (found == config->services.end()) return NotFound("Compose does not list " + service);
  return found->second.image;
}

std::vector<v1::Leftover> RetainedImages(Engine* engine) {
  std::vector<v1::Leftover> leftovers;
  const auto tags = engine->ListImageTags(kRetainedRepository);
  for (const std::string& tag : tags.value_or(std::vector<std::string>())) {
    v1::Leftover leftover;
    const StatusOr<ImageDetail> image = engine->InspectImage(tag);
    if (!ReadRetainedTag(tag, &leftover) || !image.ok()) continue;
    leftover.set_bytes(image->bytes);
    *leftover.mutable_created_at() = ToTimestamp(image->last_tagged);
    leftovers.push_back(std::move(leftover));
  }
  return leftovers;
}

}  // namespace drover::agent
