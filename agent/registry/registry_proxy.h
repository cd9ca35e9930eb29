// Which of the Engine's proxies a request goes through.
#ifndef DROVER_AGENT_REGISTRY_REGISTRY_PROXY_H_
#define DROVER_AGENT_REGISTRY_REGISTRY_PROXY_H_

#include <string>

#include "agent/docker/engine.h"
#include "agent/registry/registry_http.h"

namespace drover::agent {

// "HOST:PORT", or empty for a direct connection. UNAVAILABLE for a proxy that only the Engine can
// use: it hides a proxy's login.
StatusOr<std::string> ProxyFor(const RegistryRoute& route, const RegistryUrl& url);

}  // namespace drover::agent

#endif  // DROVER_AGENT_REGISTRY_REGISTRY_PROXY_H_
