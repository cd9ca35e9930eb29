#include "agent/registry/registry_proxy.h"

#include <re2/re2.h>

#include "agent/docker/registry_config.h"

namespace drover::agent {
namespace {

// One entry of NO_PROXY, as the Engine reads it.
bool IsExempt(const RegistryUrl& url, std::string entry) {
  if (entry == "*" || LiesInNetwork(url.host, entry)) return true;
  if (entry.starts_with("*.")) entry.erase(0, 1);
  std::string address = url.host;
  if (!RE2::PartialMatch(address, R"(:\d+$)")) address += url.tls ? ":443" : ":80";
  const std::string subdomains = entry.starts_with('.') ? ".+" : R"((.+\.)?)";
  return RE2::FullMatch(address, "(?i)" + subdomains + RE2::QuoteMeta(entry) + R"((:\d+)?)");
}

}  // namespace

StatusOr<std::string> ProxyFor(const RegistryRoute& route, const RegistryUrl& url) {
  const std::string& proxy = url.tls ? route.https_proxy : route.http_proxy;
  if (proxy.empty()) return std::string();
  const std::string exempt = "127.0.0.0/8,[::1]," + route.no_proxy;
  re2::StringPiece rest(exempt);
  for (std::string entry; RE2::FindAndConsume(&rest, R"(([^,\s]+))", &entry);) {
    if (IsExempt(url, entry)) return std::string();
  }
  std::string name, port;
  if (!RE2::FullMatch(proxy, R"((?:http://)?([\w.-]+|\[[\w:]+\])(:\d+)?/?)", &name, &port))
    return Unavailable("the Engine's proxy for " + url.host + " needs a login, TLS or SOCKS");
  return name + (port.empty() ? ":80" : port);
}

}  // namespace drover::agent
