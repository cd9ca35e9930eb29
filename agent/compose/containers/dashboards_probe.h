// Sends a request to a Dashboards container, which may use TLS or a base path.
#ifndef DROVER_AGENT_COMPOSE_CONTAINERS_DASHBOARDS_PROBE_H_
#define DROVER_AGENT_COMPOSE_CONTAINERS_DASHBOARDS_PROBE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "agent/docker/engine.h"
#include "common/base/time.h"

namespace drover::agent {

inline constexpr Millis kProbeTimeout{5'000};  // of each request

// The values of server.basePath in the container's command lines, environment and configuration
// files, in that order. `proc` is the host's /proc.
std::vector<std::string> FindBasePaths(const std::string& proc, const ContainerDetail& container);

// The nodes that it calls, as HOST:PORT, by opensearch.hosts in one of those places.
std::vector<std::string> FindCalledHosts(const std::string& proc, const ContainerDetail& container);

struct ProbeResult {
  int status_code = 0;
  std::string path;
  // The answer says that Dashboards is red, and why.
  std::optional<std::string> red = std::nullopt;
};

// Requests `path`, and after a 404 the same below each base path: either Dashboards or a proxy may
// rewrite it. Uses TLS if plain HTTP fails. Sends no credentials, and verifies no certificate.
StatusOr<ProbeResult> ProbeDashboards(const std::string& address, uint16_t port,
                                      const std::string& path,
                                      const std::vector<std::string>& base_paths,
                                      Millis timeout = kProbeTimeout);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_CONTAINERS_DASHBOARDS_PROBE_H_
