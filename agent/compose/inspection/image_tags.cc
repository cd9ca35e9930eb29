#include "agent/compose/inspection/image_tags.h"

#include "agent/compose/project/cli_credentials.h"
#include "agent/compose/project/outcome.h"
#include "agent/docker/image_reference.h"
#include "agent/registry/registry_tags.h"

namespace drover::agent {
namespace {

// Shorter than the time that the controller waits for the answer.
constexpr Millis kTagsTimeout{25'000};

bool HasNoRegistry(const Status& status) {
  return status.code() == StatusCode::kUnavailable || status.code() == StatusCode::kNotFound;
}

StatusOr<std::vector<std::string>> TagsInRegistry(const ImageReference& image, Engine& engine) {
  DROVER_ASSIGN_OR_RETURN(const auto endpoints, engine.FindRegistry(image.registry));
  const SteadyTime deadline = std::chrono::steady_clock::now() + kTagsTimeout;
  PosixCommandRunner runner;
  StatusOr<std::vector<std::string>> tags = Unavailable("the Engine names no usable mirror");
  for (const RegistryEndpoint& endpoint : endpoints) {
    tags = ListRegistryTags(
        {.endpoint = endpoint,
         .path = image.path,
         .deadline = deadline,
         .login = [&] { return ReadCliLogin(endpoint.host, runner, deadline); },
         .send =
             [&](const RegistryRequest& request) { return SendToRegistry(request, deadline); }});
    if (!HasNoRegistry(tags.status())) break;
  }
  return tags;
}

}  // namespace

StatusOr<v1::ImageTags> ListTags(const v1::ListTags& query, Engine& engine, const Policy& policy) {
  DROVER_ASSIGN_OR_RETURN(const ImageReference image, ParseImageReference(query.image()));
  DROVER_RETURN_IF_ERROR(policy.AllowsImage(query.image()));
  const StatusOr<std::vector<std::string>> listed = query.host_only()
                                                        ? NotFound("the image is built on the host")
                                                        : TagsInRegistry(image, engine);
  v1::ImageTags result;
  if (listed.ok()) {
    for (const std::string& tag : *listed) result.add_tags(ValidUtf8(tag));
    return result;
  }
  if (!HasNoRegistry(listed.status())) return listed.status();
  result.set_no_registry(ValidUtf8(Message(listed.status())));
  DROVER_ASSIGN_OR_RETURN(const auto references, engine.ListImageTags(image.name));
  for (const std::string& reference : references) {
    const StatusOr<ImageReference> other = ParseImageReference(reference);
    if (other.ok() && other->Repository() == image.Repository()) result.add_tags(other->tag);
  }
  return result;
}

}  // namespace drover::agent
