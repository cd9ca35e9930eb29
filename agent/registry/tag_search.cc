#include "agent/registry/tag_search.h"

#include <re2/re2.h>

namespace drover::agent {
namespace {

// A private registry may have skipped some releases.
constexpr int kMaxMissingPatches = 5;
constexpr int kMaxProbes = 200;
constexpr char kEcrPublicHost[] = "public.ecr.aws";

class TagSearcher {
 public:
  explicit TagSearcher(const TagSearch& search) : search_(search) {}

  StatusOr<FoundTags> Run() {
    Status failure = Unavailable("the Engine names no registry");
    for (const TagQuery& source : search_.sources) {
      const auto tags = ListRegistryTags(source);
      if (!tags.ok()) {
        // A refusal says more than silence, and a mirror more than the registry that it replaces.
        if (&source == search_.sources.data() ||
            (HasNoRegistry(failure) && !HasNoRegistry(tags.status())))
          failure = tags.status();
        continue;
      }
      found_.tags.insert(tags->begin(), tags->end());
      found_.listed = true;
      answering_.push_back(&source);
      // Any other registry may be a cache that lists only what it holds.
      if (source.endpoint.host == kDockerHubHost || source.endpoint.host == kEcrPublicHost)
        return found_;
    }
    const size_t listed = found_.tags.size();
    const Status probed = ProbePatches();
    if (!found_.listed && found_.tags.empty()) return failure;
    found_.has_patches = probed.ok();
    if (!probed.ok()) {
      found_.incomplete = Message(probed);
    } else if (found_.tags.size() > listed) {
      found_.incomplete =
          found_.listed ? "the registry does not list all of its tags" : Message(failure);
    }
    return found_;
  }

 private:
  Status Probe(const std::string& tag) {
    Status result = Unavailable("no registry answers");
    size_t denials = 0;
    for (const TagQuery* source : answering_) {
      Status status = FindRegistryTag(*source, tag);
      if (status.ok()) return status;
      if (denials == 0) result = status;
      if (status.code() == StatusCode::kNotFound) ++denials;
    }
    if (denials == search_.sources.size() || engine_failed_) return result;
    // The Engine may have a route that the agent lacks, but it asks without the host's login.
    Status status = search_.ask_engine(tag);
    const bool failed = !status.ok() && status.code() != StatusCode::kNotFound;
    // For a missing tag it reports the error of its last endpoint, so it may still find the next.
    engine_works_ |= !failed;
    engine_failed_ = !engine_works_;
    return failed && !answering_.empty() ? result : status;
  }

  Status ProbePatches() {
    std::string minor, suffix;
    int first = 0;
    if (!RE2::FullMatch(search_.tag, R"((.*?\d+\.\d+\.)(\d{1,6})(\D.*)?)", &minor, &first, &suffix))
      return OkStatus();
    // The revisions of each release begin at 0.
    RE2::Replace(&suffix, R"(-r\d+$)", "-r0");
    Status failure;
    for (int patch = first, missing = 0; missing < kMaxMissingPatches; ++patch) {
      if (patch == first + kMaxProbes)
        return FailedPrecondition("the registry answers for every tag");
      const std::string tag = patch == first ? search_.tag : minor + std::to_string(patch) + suffix;
      Status status = found_.tags.contains(tag) ? OkStatus() : Probe(tag);
      if (status.code() != StatusCode::kNotFound) failure.Update(status);
      if (status.ok()) found_.tags.insert(tag);
      missing = status.ok() ? 0 : missing + 1;
    }
    return failure;
  }

  const TagSearch& search_;
  std::vector<const TagQuery*> answering_;
  FoundTags found_;
  bool engine_works_ = false, engine_failed_ = false;
};

}  // namespace

StatusOr<FoundTags> SearchTags(const TagSearch& search) { return TagSearcher(search).Run(); }

bool HasNoRegistry(const Status& status) {
  return status.code() == StatusCode::kUnavailable || status.code() == StatusCode::kNotFound;
}

}  // namespace drover::agent
