#include "agent/compose/project/compose_environment.h"

#include <fnmatch.h>

#include <algorithm>
#include <cctype>
#include <span>

namespace drover::agent {
namespace {

// clang-format off
constexpr const char* kAllowedVariables[] = {
    "PATH", "HOME", "USER", "LOGNAME", "LANG", "LC_*", "TZ", "TMPDIR", "XDG_*", "GODEBUG",
    "DOCKER_CONFIG", "DOCKER_API_VERSION", "DOCKER_DEFAULT_PLATFORM", "DOCKER_CONTENT_TRUST*",
    "DOCKER_CLIENT_TIMEOUT", "COMPOSE_HTTP_TIMEOUT",
    "*_PROXY", "*_proxy", "SSL_CERT_DIR", "SSL_CERT_FILE",
    // Registry logins and credential helpers.
    "DOCKER_AUTH_CONFIG", "AWS_*", "AZURE_*", "CLOUDSDK_*", "GOOGLE_APPLICATION_CREDENTIALS",
    "DBUS_SESSION_BUS_ADDRESS", "GNUPGHOME", "PASSWORD_STORE_DIR", "SSH_AUTH_SOCK"};

// Not all of DOCKER_*: projects have variables such as DOCKER_REGISTRY and DOCKER_TAG.
constexpr const char* kReservedVariables[] = {
    "DOCKER_API_*", "DOCKER_AUTH_*", "DOCKER_BUILDKIT", "DOCKER_CERT_PATH", "DOCKER_CLI*",
    "DOCKER_CONFIG", "DOCKER_CONTENT_TRUST*", "DOCKER_CONTEXT", "DOCKER_CUSTOM_HEADERS",
    "DOCKER_DEFAULT_*", "DOCKER_HOST", "DOCKER_TLS*", "COMPOSE_*", "BUILDKIT_*", "BUILDX_*",
    "CONTAINER_CONNECTION", "CONTAINER_HOST", "CONTAINERS_*", "PODMAN_*", "OTEL_EXPORTER_*",
    // The loader, the C library and the shell.
    "LD_*", "GCONV_PATH", "GLIBC_TUNABLES", "LOCPATH", "NLSPATH", "HOSTALIASES", "RES_OPTIONS",
    "PATH", "HOME", "PWD", "TMPDIR", "XDG_*", "BASH_*", "SHELLOPTS",
    // Go, Python, Git and their connections.
    "GODEBUG", "GOGC", "GOMAXPROCS", "GOMEMLIMIT", "GOTRACEBACK", "PYTHON[A-Z]*", "GIT_*",
    "SSH_ASKPASS*", "SSH_AUTH_SOCK", "OPENSSL_*", "SSL_CERT_DIR", "SSL_CERT_FILE", "SSLKEYLOGFILE",
    "*_CA_BUNDLE", "ALL_PROXY", "HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY", "*_proxy"};
// clang-format on

bool MatchesAnyPattern(const std::string& name, std::span<const char* const> patterns) {
  return std::ranges::any_of(
      patterns, [&](const char* pattern) { return ::fnmatch(pattern, name.c_str(), 0) == 0; });
}

// A word, not only `$NAME`: `environment`, `env_file`, `args` and `secrets` take bare names.
bool ContainsVariableName(const std::string& text, const std::string& name) {
  const auto in_name = [&text](size_t at) {
    return at < text.size() &&
           (std::isalnum(static_cast<unsigned char>(text[at])) != 0 || text[at] == '_');
  };
  for (size_t at = text.find(name); at != std::string::npos; at = text.find(name, at + 1)) {
    if ((at == 0 || !in_name(at - 1)) && !in_name(at + name.size())) return true;
  }
  return false;
}

}  // namespace

Variables::Environment InheritedEnvironment() {
  Variables::Environment environment = ProcessEnvironment();
  std::erase_if(environment, [](const auto& entry) {
    return IsReservedVariable(entry.first) && !MatchesAnyPattern(entry.first, kAllowedVariables);
  });
  return environment;
}

Variables::Environment CommandEnvironment(const std::vector<ProjectFile>& files) {
  Variables::Environment environment = InheritedEnvironment();
  std::erase_if(environment, [&files](const auto& entry) {
    return !MatchesAnyPattern(entry.first, kAllowedVariables) &&
           std::ranges::none_of(files, [&entry](const ProjectFile& file) {
             return ContainsVariableName(file.text, entry.first);
           });
  });
  return environment;
}

bool IsReservedVariable(const std::string& name) {
  return MatchesAnyPattern(name, kReservedVariables);
}

}  // namespace drover::agent
