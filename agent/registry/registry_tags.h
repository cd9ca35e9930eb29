// Lists the tags of a repository, by the OCI distribution specification.
#ifndef DROVER_AGENT_REGISTRY_REGISTRY_TAGS_H_
#define DROVER_AGENT_REGISTRY_REGISTRY_TAGS_H_

#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include "agent/docker/engine.h"
#include "agent/registry/registry_http.h"
#include "common/base/status.h"
#include "common/base/time.h"

namespace drover::agent {

// Secret. Empty: anonymous.
struct RegistryLogin {
  std::string authorization = {};  // "Basic …"
  std::string identity_token = {};
  [[nodiscard]] bool empty() const { return authorization.empty() && identity_token.empty(); }
};

struct TagQuery {
  RegistryEndpoint endpoint;
  std::string path;  // "opensearchproject/opensearch"
  std::chrono::steady_clock::time_point deadline;
  // Called at most once, and only if the registry asks for a login.
  std::function<StatusOr<RegistryLogin>()> login;
  std::function<StatusOr<RegistryResponse>(const RegistryRequest&)> send;
};

// All tags or an error, never some of them. Contacts only the registry and the token server that
// it names. UNAVAILABLE if the registry does not answer at all, NOT_FOUND if it lacks the
// repository; every other error comes from a registry that exists.
StatusOr<std::vector<std::string>> ListRegistryTags(const TagQuery& query);

// Asks for the manifest of one tag. NOT_FOUND if the registry says that there is none.
Status FindRegistryTag(const TagQuery& query, const std::string& tag);

// When the image with this tag was built, by its configuration. The registry may redirect that
// request to its storage, which gets no credentials.
StatusOr<Time> ReadBuildTime(const TagQuery& query, const std::string& tag);

}  // namespace drover::agent

#endif  // DROVER_AGENT_REGISTRY_REGISTRY_TAGS_H_
