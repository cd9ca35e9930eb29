// Finds the tags that the Engine can pull, also where no registry lists them.
#ifndef DROVER_AGENT_REGISTRY_TAG_SEARCH_H_
#define DROVER_AGENT_REGISTRY_TAG_SEARCH_H_

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "agent/registry/registry_tags.h"

namespace drover::agent {

struct TagSearch {
  std::vector<TagQuery> sources;  // mirrors first
  std::string tag;                // if it has a version, the next patch numbers are tried
  std::function<Status(const std::string& tag)> ask_engine;  // as Engine::AskRegistry
};

struct FoundTags {
  std::set<std::string> tags;
  bool listed = false;       // by a source
  std::string incomplete;    // why there may be others
  bool has_patches = false;  // those of `tag` are known all the same
};

// Fails as ListRegistryTags does, if no source lists the tags and the Engine finds none.
StatusOr<FoundTags> SearchTags(const TagSearch& search);

// Whether a failure means that no registry answers or offers the repository.
bool HasNoRegistry(const Status& status);

}  // namespace drover::agent

#endif  // DROVER_AGENT_REGISTRY_TAG_SEARCH_H_
