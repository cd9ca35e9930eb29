// HTTP and HTTPS requests to an image registry and its token server.
#ifndef DROVER_AGENT_REGISTRY_REGISTRY_HTTP_H_
#define DROVER_AGENT_REGISTRY_REGISTRY_HTTP_H_

#include <chrono>
#include <map>
#include <optional>
#include <string>

#include "common/base/status.h"

namespace drover::agent {

struct RegistryUrl {
  bool tls = true;
  std::string host;    // with the port, if it has one
  std::string target;  // path and query

  // `link` is absolute, or relative to this URL. Nothing if it is not an HTTP or HTTPS URL.
  [[nodiscard]] std::optional<RegistryUrl> Resolve(const std::string& link) const;
};

struct RegistryRequest {
  RegistryUrl url;
  bool verify = true;
  std::string authorization = {};  // secret
  std::string form = {};           // secret; if set, the body of a POST
  std::string accept = {};
  std::string proxy = {};  // "HOST:PORT"
};

struct RegistryResponse {
  int status = 0;
  std::multimap<std::string, std::string> headers = {};  // names in lower case
  std::string body = {};
};

// Trusts the system's CAs and those in `certificates`/HOST, as the Docker Engine does. UNAVAILABLE
// if no response arrives, FAILED_PRECONDITION if the server's certificate is not trusted.
StatusOr<RegistryResponse> SendToRegistry(const RegistryRequest& request,
                                          std::chrono::steady_clock::time_point deadline,
                                          const std::string& certificates = "/etc/docker/certs.d");

// The value of an Authorization header.
std::string BasicAuthorization(const std::string& user, const std::string& password);

}  // namespace drover::agent

#endif  // DROVER_AGENT_REGISTRY_REGISTRY_HTTP_H_
