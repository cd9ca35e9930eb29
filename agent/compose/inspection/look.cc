// What a query asks beside a project's configuration: images and their contents.
#include <fnmatch.h>

#include <algorithm>
#include <optional>

#include "agent/compose/inspection/image_inspector.h"
#include "agent/compose/inspection/image_tags.h"
#include "agent/compose/project/cli_credentials.h"
#include "agent/compose/project/outcome.h"
#include "agent/docker/image_reference.h"
#include "common/base/retained_image.h"

namespace drover::agent {
namespace {

using std::chrono::steady_clock;

// Shorter than the time that the controller waits for the answer.
constexpr Millis kLookTimeout{60'000};
constexpr Millis kRegistryTimeout{10'000};
constexpr Millis kRegistryAnswerAge{60'000};
constexpr size_t kMaxKeptFolders = 32;
constexpr size_t kMaxKeptPaths = 1000;
constexpr size_t kMaxNames = 500;

bool IsPathPattern(const std::string& path) { return path.find('*') != std::string::npos; }

bool IsLocalOnly(const v1::Project& project, const std::string& reference) {
  return reference.starts_with(std::string(kRetainedRepository) + ":") ||
         std::ranges::any_of(project.services(), [&reference](const v1::Service& service) {
           return service.built() && SameImage(service.image(), reference);
         });
}

}  // namespace

Status MayInspectImage(const Policy& policy, const std::string& project,
                       const std::string& reference) {
  const bool retained =
      reference.starts_with(std::string(kRetainedRepository) + ":" + project + ".");
  return retained ? OkStatus() : policy.AllowsImage(reference);
}

StatusOr<std::vector<std::string>> ImageInspector::NamesInImage(const ImageDetail& image,
                                                                const std::string& reference,
                                                                const std::string& folder) {
  const std::string key = image.id + " " + folder;
  {
    const std::lock_guard<std::mutex> lock(looks_mutex_);
    const auto found = folders_.find(key);
    if (found != folders_.end()) return found->second;
  }
  DROVER_ASSIGN_OR_RETURN(
      const std::vector<std::string> names,
      parts_.engine->ListImageFolder(reference, folder, {steady_clock::now() + kLookTimeout}));
  const std::lock_guard<std::mutex> lock(looks_mutex_);
  if (folders_.size() >= kMaxKeptFolders) folders_.clear();
  folders_[key] = names;
  return names;
}

Status ImageInspector::AddPaths(const v1::InspectProject& query, const ImageDetail& detail,
                                v1::Image* image) {
  std::vector<std::string> unknown;
  {
    const std::lock_guard<std::mutex> lock(looks_mutex_);
    for (const std::string& path : query.image_paths()) {
      if (!IsPathPattern(path) && paths_.count({detail.id, path}) == 0) unknown.push_back(path);
    }
  }
  std::vector<std::string> found;
  if (!unknown.empty()) {
    DROVER_ASSIGN_OR_RETURN(found,
                            parts_.engine->FindInImage(image->reference(), unknown,
                                                       {steady_clock::now() + kLookTimeout}));
  }
  const std::lock_guard<std::mutex> lock(looks_mutex_);
  if (paths_.size() >= kMaxKeptPaths) paths_.clear();
  for (const std::string& path : unknown) {
    paths_[{detail.id, path}] = std::find(found.begin(), found.end(), path) != found.end();
  }
  for (const std::string& path : query.image_paths()) {
    const auto there = paths_.find({detail.id, path});
    const bool is_there = there != paths_.end() && there->second;
    if (is_there || std::find(found.begin(), found.end(), path) != found.end()) {
      image->add_paths(path);
    }
  }
  return OkStatus();
}

Status ImageInspector::AddMatches(const v1::InspectProject& query, const ImageDetail& detail,
                                  v1::Image* image) {
  for (const std::string& pattern : query.image_paths()) {
    const std::string folder = pattern.substr(0, pattern.rfind('/'));
    if (!IsPathPattern(pattern) || std::ranges::count(image->paths(), folder) == 0) continue;
    DROVER_ASSIGN_OR_RETURN(const auto names, NamesInImage(detail, image->reference(), folder));
    for (const std::string& name : names) {
      const std::string path = ValidUtf8(folder + "/" + name);
      if (::fnmatch(pattern.c_str(), path.c_str(), 0) == 0 &&
          std::ranges::count(image->paths(), path) == 0) {
        image->add_paths(path);
      }
    }
  }
  return OkStatus();
}

StatusOr<ImageDetail> ImageInspector::InspectOrPull(const v1::InspectProject& query,
                                                    const v1::Project& project,
                                                    const std::string& reference) {
  StatusOr<ImageDetail> detail = parts_.engine->InspectImage(reference);
  if (detail.status().code() != StatusCode::kNotFound || !query.pull_images() ||
      IsLocalOnly(project, reference)) {
    return detail;
  }
  DROVER_RETURN_IF_ERROR(parts_.policy->Current()->AllowsVerb("PullImage"));
  const Status pulled = parts_.pull(reference);
  return pulled.ok() ? parts_.engine->InspectImage(reference) : FailedPrecondition(Message(pulled));
}

StatusOr<v1::ImageTags> ImageInspector::ListTags(const v1::ListTags& query) {
  return agent::ListTags(query, *parts_.engine, *parts_.policy->Current(), parts_.state_dir);
}

// What its registry says of an image that is not here.
void ImageInspector::AddRegistryAnswer(SteadyTime deadline, v1::Image* image) {
  const StatusOr<ImageReference> reference = ParseImageReference(image->reference());
  // With a login it might be there for those who may see it.
  if (!reference.ok() || CliHasCredentials(reference->registry)) return;
  const SteadyTime now = steady_clock::now();
  std::optional<StatusOr<std::string>> digest;
  {
    const std::lock_guard<std::mutex> lock(looks_mutex_);
    const auto known = registry_answers_.find(image->reference());
    if (known != registry_answers_.end() && now - known->second.first < kRegistryAnswerAge) {
      digest = known->second.second;
    }
  }
  if (!digest) {
    if (now >= deadline) return;
    digest = parts_.engine->AskRegistry(image->reference(), {deadline});
    const std::lock_guard<std::mutex> lock(looks_mutex_);
    if (registry_answers_.size() >= kMaxKeptFolders) registry_answers_.clear();
    registry_answers_.insert_or_assign(image->reference(), std::pair(now, *digest));
  }
  if (digest->ok()) image->set_digest(**digest);
  if (digest->status().code() == StatusCode::kNotFound) {
    image->set_not_found(ShowableLine(Message(digest->status())));
  }
}

void ImageInspector::AddContents(const v1::InspectProject& query, const ImageDetail& detail,
                                 v1::Image* image) {
  if (!query.image_paths().empty()) {
    Status looked = AddPaths(query, detail, image);
    if (looked.ok()) looked = AddMatches(query, detail, image);
    if (!looked.ok()) image->set_error(ValidUtf8(Message(looked)));
  }
  if (query.image_folder().empty()) {
    if (query.image_paths().empty()) image->set_error("it was not inspected");
    return;
  }
  const auto names = NamesInImage(detail, image->reference(), query.image_folder());
  if (!names.ok()) {
    image->set_error(ValidUtf8(Message(names.status())));
  } else if (names->size() > kMaxNames) {
    image->set_error(query.image_folder() + " has more than " + std::to_string(kMaxNames) +
                     " entries");
  } else {
    for (const std::string& name : *names) image->add_entries(ValidUtf8(name));
  }
}

void ImageInspector::AddImages(const v1::InspectProject& query, v1::Project* project) {
  const SteadyTime registry_deadline = steady_clock::now() + kRegistryTimeout;
  for (const std::string& reference : query.images()) {
    v1::Image* image = project->add_images();
    image->set_reference(reference);
    if (const Status allowed =
            MayInspectImage(*parts_.policy->Current(), query.project(), reference);
        !allowed.ok()) {
      image->set_error(Message(allowed));
      continue;
    }
    const StatusOr<ImageDetail> detail = InspectOrPull(query, *project, reference);
    if (detail.ok()) {
      image->set_present(true);
      image->set_id(detail->id);
      image->set_bytes(detail->bytes);
      AddContents(query, *detail, image);
    } else if (detail.status().code() == StatusCode::kNotFound &&
               IsLocalOnly(*project, reference)) {
      image->set_not_found("it is never pulled, because it is built or tagged on the host");
    } else if (detail.status().code() == StatusCode::kNotFound) {
      // That is no error: it is not pulled yet.
      AddRegistryAnswer(registry_deadline, image);
    } else {
      image->set_error(ValidUtf8(Message(detail.status())));
    }
  }
}

}  // namespace drover::agent
