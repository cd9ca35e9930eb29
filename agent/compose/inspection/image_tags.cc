#include "agent/compose/inspection/image_tags.h"

#include <filesystem>

#include "agent/compose/project/cli_credentials.h"
#include "agent/compose/project/outcome.h"
#include "agent/docker/image_reference.h"
#include "agent/registry/registry_proxy.h"
#include "agent/registry/tag_search.h"
#include "common/base/files.h"
#include "common/crypto/crypto.h"
#include "common/rpc/proto_time.h"

namespace drover::agent {
namespace {

// Shorter than the time that the controller waits for the answer.
constexpr Millis kTagsTimeout{40'000};
constexpr Millis kEngineProbeTimeout{8'000};

template <typename Result>
StatusOr<Result> AskRegistries(const ImageReference& image, Engine& engine,
                               StatusOr<Result> (*ask)(const TagSearch&)) {
  DROVER_ASSIGN_OR_RETURN(const auto endpoints, engine.FindRegistry(image.registry));
  const SteadyTime deadline = std::chrono::steady_clock::now() + kTagsTimeout;
  PosixCommandRunner runner;
  TagSearch search;
  search.tag = image.tag;
  search.ask_engine = [&](const std::string& tag) {
    const SteadyTime soon = std::chrono::steady_clock::now() + kEngineProbeTimeout;
    return engine.AskRegistry(image.name + ":" + tag, {std::min(deadline, soon)}).status();
  };
  std::map<std::string, StatusOr<RegistryLogin>> logins;  // a credential helper can be slow
  for (const RegistryEndpoint& endpoint : endpoints) {
    const auto login = [&, host = endpoint.host] {
      if (!logins.contains(host)) logins.emplace(host, ReadCliLogin(host, runner, deadline));
      return logins.at(host);
    };
    const auto send =
        [deadline, route = endpoint.route](RegistryRequest request) -> StatusOr<RegistryResponse> {
      DROVER_ASSIGN_OR_RETURN(request.proxy, ProxyFor(route, request.url));
      return SendToRegistry(request, deadline, route.certificates);
    };
    search.sources.push_back({endpoint, image.path, deadline, login, send});
  }
  return ask(search);
}

StatusOr<Time> FindBuildTime(const TagSearch& search) {
  StatusOr<Time> built_at = Unavailable("the Engine names no registry");
  for (const TagQuery& source : search.sources) {
    if (!built_at.ok()) built_at = ReadBuildTime(source, search.tag);
  }
  return built_at;
}

}  // namespace

Time FirstBuildTime(const std::string& state_dir, const std::string& image, Time built_at) {
  const std::string path = state_dir + "/build-times/" + crypto::Sha256Hex(image);
  const Time first = ParseTime(ReadFile(path).value_or("")).value_or(Time::max());
  if (first <= built_at) return first;
  std::error_code error;
  std::filesystem::create_directory(state_dir + "/build-times", error);
  // Without it, a rebuild only delays the release.
  WriteFileAtomically(path, FormatTime(built_at)).IgnoreError();
  return built_at;
}

StatusOr<v1::ImageTags> ListTags(const v1::ListTags& query, Engine& engine, const Policy& policy,
                                 const std::string& state_dir) {
  DROVER_ASSIGN_OR_RETURN(const ImageReference image, ParseImageReference(query.image()));
  DROVER_RETURN_IF_ERROR(policy.AllowsImage(query.image()));
  v1::ImageTags result;
  if (query.age_only()) {
    DROVER_ASSIGN_OR_RETURN(const Time built_at, AskRegistries(image, engine, &FindBuildTime));
    *result.mutable_age() = ToDuration(std::chrono::duration_cast<Millis>(
        SystemClock().Now() - FirstBuildTime(state_dir, query.image(), built_at)));
    return result;
  }
  const StatusOr<FoundTags> found = query.host_only() ? NotFound("the image is built on the host")
                                                      : AskRegistries(image, engine, &SearchTags);
  if (found.ok()) {
    for (const std::string& tag : found->tags) result.add_tags(ValidUtf8(tag));
    result.set_incomplete(ValidUtf8(found->incomplete));
    result.set_has_patches(found->has_patches);
    if (found->listed) return result;
  } else if (HasNoRegistry(found.status())) {
    result.set_no_registry(ValidUtf8(Message(found.status())));
  } else {
    return found.status();
  }
  DROVER_ASSIGN_OR_RETURN(const auto references, engine.ListImageTags(image.name));
  for (const std::string& reference : references) {
    const StatusOr<ImageReference> other = ParseImageReference(reference);
    if (other.ok() && other->Repository() == image.Repository()) result.add_tags(other->tag);
  }
  return result;
}

}  // namespace drover::agent
