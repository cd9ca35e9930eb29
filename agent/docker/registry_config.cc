#include "agent/docker/registry_config.h"

#include <arpa/inet.h>
#include <re2/re2.h>

#include <cstdint>
#include <nlohmann/json.hpp>

namespace drover::agent {
namespace {

// Host names are not resolved, so this errs toward verifying a certificate.
bool LiesInNetwork(const std::string& registry, const std::string& cidr) {
  const std::string name = registry.substr(0, registry.rfind(':'));
  std::string base;
  unsigned bits = 0;
  in_addr address{}, network{};
  return RE2::FullMatch(cidr, R"(([\d.]+)/(\d+))", &base, &bits) && bits <= 32 &&
         inet_pton(AF_INET, name == "localhost" ? "127.0.0.1" : name.c_str(), &address) == 1 &&
         inet_pton(AF_INET, base.c_str(), &network) == 1 &&
         (uint64_t{ntohl(address.s_addr ^ network.s_addr)} >> (32 - bits)) == 0;
}

bool IsInsecureRegistry(nlohmann::json& config, const std::string& registry) {
  if (config["IndexConfigs"].contains(registry))
    return !config["IndexConfigs"][registry].value("Secure", true);
  for (const nlohmann::json& cidr : config["InsecureRegistryCIDRs"]) {
    if (LiesInNetwork(registry, cidr.get<std::string>())) return true;
  }
  return false;
}

}  // namespace

StatusOr<std::vector<RegistryEndpoint>> ParseRegistryEndpoints(const std::string& info,
                                                               const std::string& registry) {
  try {
    nlohmann::json config = nlohmann::json::parse(info).at("RegistryConfig");
    std::vector<RegistryEndpoint> endpoints;
    if (registry != "docker.io") {
      endpoints.push_back({.host = registry, .insecure = IsInsecureRegistry(config, registry)});
      return endpoints;
    }
    for (const nlohmann::json& mirror : config["Mirrors"]) {
      std::string scheme, host;
      if (!RE2::PartialMatch(mirror.get<std::string>(), "^(https?)://(?:[^/@]*@)?([^/]+)", &scheme,
                             &host))
        continue;
      endpoints.push_back({.host = host,
                           .insecure = IsInsecureRegistry(config, host),
                           .plain_http = scheme == "http"});
    }
    if (config["Mirrors"].empty()) endpoints.push_back({.host = kDockerHubHost});
    return endpoints;
  } catch (const nlohmann::json::exception&) {
    return Unavailable("the Engine does not report its registry configuration");
  }
}

}  // namespace drover::agent
