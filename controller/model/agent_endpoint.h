// An endpoint that is reached through a host's agent. It is written like any other endpoint, as
// agent+https://HOST/PROJECT/SERVICE:PORT; `via: agents` in a cluster file gives one per member.
#ifndef DROVER_CONTROLLER_MODEL_AGENT_ENDPOINT_H_
#define DROVER_CONTROLLER_MODEL_AGENT_ENDPOINT_H_

#include <algorithm>
#include <charconv>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "common/base/words.h"
#include "controller/model/cluster_spec.h"

namespace drover::rollout {

inline constexpr int kDefaultHttpPort = 9200;
// Stands for the port of a node that a rollback has started closed.
inline constexpr int kClosedPort = 0;
inline constexpr std::string_view kAgentSchemePrefix = "agent+";

struct AgentEndpoint {
  std::string scheme;  // "http" or "https"
  std::string host, project, service;
  int port = kDefaultHttpPort;  // in the container

  std::string Url() const {
    return std::string(kAgentSchemePrefix) + scheme + "://" + host + "/" + project + "/" + service +
           ":" + std::to_string(port);
  }
  // Nothing for a direct endpoint.
  static std::optional<AgentEndpoint> Parse(const std::string& url) {
    if (!url.starts_with(kAgentSchemePrefix)) return std::nullopt;
    AgentEndpoint endpoint;
    std::string_view rest = std::string_view(url).substr(kAgentSchemePrefix.size());
    const auto take = [&rest](std::string_view separator, std::string* part) {
      const size_t end = rest.find(separator);
      if (end == std::string_view::npos) return false;
      *part = rest.substr(0, end);
      rest.remove_prefix(end + separator.size());
      return true;
    };
    if (!take("://", &endpoint.scheme) || !take("/", &endpoint.host) ||
        !take("/", &endpoint.project) || !take(":", &endpoint.service)) {
      return std::nullopt;
    }
    std::from_chars(rest.data(), rest.data() + rest.size(), endpoint.port);
    if (endpoint.Url() != url) return std::nullopt;
    return endpoint;
  }
};

inline bool UsesAgents(const ClusterSpec& spec) {
  return !spec.endpoints.empty() && spec.endpoints.front().starts_with(kAgentSchemePrefix);
}

// Whether an endpoint of either kind uses TLS.
inline bool IsTlsEndpoint(const std::string& url) {
  return url.starts_with("https:") || url.starts_with("agent+https:");
}

// One for each member. They need no more of the cluster file. The agent adds TLS with the
// certificate that the node trusts. If the node has its owner's instead, that is not verified:
// whoever controls its host has the key.
inline std::vector<std::string> ClosedEndpoints(const ClusterSpec& spec) {
  std::vector<std::string> urls;
  urls.reserve(spec.members.size());
  for (const MemberSpec& one : spec.members)
    urls.push_back(AgentEndpoint{"http", one.host, one.project, one.service, kClosedPort}.Url());
  return urls;
}

inline bool IsClosedEndpoint(const std::string& url) {
  const std::optional<AgentEndpoint> endpoint = AgentEndpoint::Parse(url);
  return endpoint && endpoint->port == kClosedPort;
}

// Whether Drover follows a node that has turned TLS on or off. It does if that needs no more trust
// than the cluster file gives, and the file does not mix the schemes.
inline bool MayUseOtherScheme(const ClusterSpec& spec) {
  const auto with_tls = std::ranges::count_if(spec.endpoints, IsTlsEndpoint);
  if (with_tls == 0) return UsesAgents(spec) || !spec.tls.ca.empty();
  return with_tls == std::ssize(spec.endpoints) && UsesAgents(spec) && spec.tls.trust_agent;
}

// tls.server_name with its placeholders replaced; "localhost" if it is not set.
inline std::string ServerNameOf(const ClusterSpec& spec, const AgentEndpoint& endpoint) {
  if (spec.tls.server_name.empty()) return "localhost";
  std::string node;
  for (const MemberSpec& member : spec.members) {
    if (member.host == endpoint.host && member.project == endpoint.project &&
        member.service == endpoint.service) {
      node = member.node;
    }
  }
  std::string name = spec.tls.server_name;
  const std::pair<std::string_view, std::string> values[] = {
      {"{host}", endpoint.host}, {"{service}", endpoint.service}, {"{node}", node}};
  for (const auto& [placeholder, value] : values) name = Replaced(name, placeholder, value);
  return name;
}

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_MODEL_AGENT_ENDPOINT_H_
