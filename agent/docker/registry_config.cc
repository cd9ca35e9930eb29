#include "agent/docker/registry_config.h"

#include <arpa/inet.h>
#include <re2/re2.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <nlohmann/json.hpp>
#include <optional>

#include "common/base/files.h"
#include "common/base/words.h"

namespace drover::agent {
namespace {

bool IsInsecureRegistry(nlohmann::json& config, const std::string& registry) {
  if (config["IndexConfigs"].contains(registry))
    return !config["IndexConfigs"][registry].value("Secure", true);
  for (const nlohmann::json& cidr : config["InsecureRegistryCIDRs"]) {
    if (LiesInNetwork(registry, cidr.get<std::string>())) return true;
  }
  return false;
}

// In the configuration of the user who owns the Engine's data.
std::string RootlessCertificates(const std::string& root_dir) {
  struct stat about {};
  const char* const config = std::getenv("XDG_CONFIG_HOME");
  const bool is_ours = ::stat(root_dir.c_str(), &about) == 0 && about.st_uid == ::geteuid();
  if (is_ours && config != nullptr && *config != 0) return std::string(config) + "/docker/certs.d";
  const char* const own_home = std::getenv("HOME");
  std::string home = own_home == nullptr ? "" : own_home;
  RE2::FullMatch(root_dir, R"((.+)/\.local/share/docker)", &home);
  return home + "/.config/docker/certs.d";
}

std::optional<RegistryEndpoint> EndpointAt(const std::string& url) {
  std::string scheme, host, path;
  if (!RE2::FullMatch(url, R"((?:(https?)://)?(?:[^/@]*@)?([\w.:\[\]-]+)(/[!-~]*?)??/*)", &scheme,
                      &host, &path))
    return std::nullopt;
  return RegistryEndpoint{.host = host, .plain_http = scheme == "http", .api_path = path};
}

void AddApiVersion(RegistryEndpoint* endpoint) {
  if (!endpoint->api_path.ends_with("/v2")) endpoint->api_path += "/v2";
}

// The hosts that can resolve a tag, then the `server`.
std::vector<RegistryEndpoint> ParseHostsFile(const std::string& text) {
  struct Table {
    std::string url, settings;
  };
  std::vector<Table> tables(1);
  for (const std::string& line : SplitLines(text)) {
    if (std::string url; RE2::PartialMatch(line, R"(^\s*\[host\.["']([^"']+)["']\])", &url))
      tables.push_back({url, ""});
    RE2::PartialMatch(line, R"(^\s*server\s*=\s*["']([^"']+))", &tables.front().url);
    tables.back().settings += line.substr(0, line.find('#')) + " ";
  }
  std::ranges::rotate(tables, tables.begin() + 1);
  std::vector<RegistryEndpoint> endpoints;
  for (const Table& table : tables) {
    std::optional<RegistryEndpoint> endpoint = EndpointAt(table.url);
    std::string capabilities = "resolve";
    RE2::PartialMatch(table.settings, R"(capabilities\s*=\s*\[(.*?)\])", &capabilities);
    if (!endpoint || capabilities.find("resolve") == std::string::npos) continue;
    endpoint->insecure = RE2::PartialMatch(table.settings, R"(skip_verify\s*=\s*true)");
    if (!RE2::PartialMatch(table.settings, R"(override_path\s*=\s*true)"))
      AddApiVersion(&*endpoint);
    endpoints.push_back(*std::move(endpoint));
  }
  return endpoints;
}

}  // namespace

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

StatusOr<std::vector<RegistryEndpoint>> ParseRegistryEndpoints(const std::string& info,
                                                               const std::string& registry,
                                                               const std::string& certificates) {
  try {
    nlohmann::json about = nlohmann::json::parse(info);
    nlohmann::json config = about.at("RegistryConfig");
    const auto mentions = [&about](const char* field, const char* word) {
      return about[field].dump().find(word) != std::string::npos;
    };
    RegistryRoute route{.http_proxy = about.value("HttpProxy", ""),
                        .https_proxy = about.value("HttpsProxy", ""),
                        .no_proxy = about.value("NoProxy", "")};
    if (mentions("SecurityOptions", "name=rootless"))
      route.certificates = RootlessCertificates(about.value("DockerRootDir", ""));
    if (!certificates.empty()) route.certificates = certificates;
    std::vector<RegistryEndpoint> endpoints;
    if (mentions("DriverStatus", "io.containerd.snapshotter")) {
      StatusOr<std::string> hosts = ReadFile(route.certificates + "/" + registry + "/hosts.toml");
      if (!hosts.ok()) hosts = ReadFile(route.certificates + "/_default/hosts.toml");
      endpoints = ParseHostsFile(hosts.value_or(""));
    }
    const bool is_hub = registry == "docker.io";
    for (const nlohmann::json& url : config["Mirrors"]) {
      std::optional<RegistryEndpoint> mirror = EndpointAt(url.get<std::string>());
      if (!is_hub || !mirror) continue;
      AddApiVersion(&*mirror);
      endpoints.push_back(*std::move(mirror));
    }
    const std::string origin = is_hub ? kDockerHubHost : registry;
    if (std::ranges::count(endpoints, origin, &RegistryEndpoint::host) == 0)
      endpoints.push_back({.host = origin});
    for (RegistryEndpoint& endpoint : endpoints) {
      endpoint.insecure = endpoint.insecure || IsInsecureRegistry(config, endpoint.host);
      endpoint.route = route;
      if (endpoint.host != origin) endpoint.mirror_of = registry;
    }
    return endpoints;
  } catch (const nlohmann::json::exception&) {
    return Unavailable("the Engine does not report its registry configuration");
  }
}

}  // namespace drover::agent
