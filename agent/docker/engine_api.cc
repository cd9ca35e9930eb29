#include "agent/docker/engine_api.h"

#include <cstdlib>

#include "agent/docker/engine_json.h"
#include "agent/docker/image_store.h"
#include "common/base/files.h"

namespace drover::agent {
namespace {

constexpr Millis kCallTimeout{15'000};
// The API of Engine 20.10; each later one still speaks it or says what it asks for at least.
constexpr char kWantedApi[] = "1.41";
constexpr char kContainerdConfig[] = "/etc/containerd/config.toml";

Status Refusal(int code, const std::string& body) {
  const std::string message = ParseErrorMessage(body);
  if (code == 404) return NotFound(message);
  return Internal(message);
}

}  // namespace

bool OlderApi(const std::string& a, const std::string& b) {
  const auto minor = [](const std::string& version) {
    const size_t dot = version.find('.');
    return dot == std::string::npos ? 0L : std::strtol(version.c_str() + dot + 1, nullptr, 10);
  };
  return minor(a) < minor(b);
}

CallLimits Within(Millis timeout) { return {std::chrono::steady_clock::now() + timeout, nullptr}; }

EngineApi::EngineApi(const std::string& socket_path)
    : socket_path_(socket_path), process_(socket_path) {}

StatusOr<EngineInfo> EngineApi::Info() {
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    if (info_) return *info_;
  }
  const CallLimits limits = Within(kCallTimeout);
  DROVER_ASSIGN_OR_RETURN(const std::string text, GetUnversioned("/version", limits));
  DROVER_ASSIGN_OR_RETURN(const VersionAnswer version, ParseVersion(text));
  EngineInfo info;
  info.version = version.version;
  info.api_version = kWantedApi;
  if (OlderApi(version.api_version, info.api_version)) info.api_version = version.api_version;
  if (OlderApi(info.api_version, version.min_api_version)) {
    info.api_version = version.min_api_version;
  }
  DROVER_ASSIGN_OR_RETURN(const std::string text_about,
                          GetUnversioned("/v" + info.api_version + "/info", limits));
  DROVER_ASSIGN_OR_RETURN(AboutAnswer about, ParseAbout(text_about));
  info.root_dir = about.root_dir;
  info.podman = version.podman;
  info.own_api_version = version.podman ? info.api_version : version.api_version;
  info.rootless = about.rootless;
  if (about.has_snapshotter) {
    // Only the newest versions of the API say where containerd is.
    const StatusOr<std::string> newest = GetUnversioned("/info", limits);
    if (newest.ok()) about = ParseAbout(*newest).value_or(about);
  }
  info.image_dir = ImageFolder(about, ReadFile(kContainerdConfig).value_or(""));
  const std::lock_guard<std::mutex> lock(mutex_);
  info_ = info;
  return info;
}

StatusOr<std::unique_ptr<HttpExchange>> EngineApi::Open(const std::string& method,
                                                        const std::string& target,
                                                        const CallLimits& limits,
                                                        const std::string& json,
                                                        ApiVersion version) {
  DROVER_RETURN_IF_ERROR(process_.MayConnect());
  for (bool again = false;; again = true) {
    DROVER_ASSIGN_OR_RETURN(const EngineInfo info, Info());
    auto exchange = std::make_unique<HttpExchange>();
    const std::string& number =
        version == ApiVersion::kOwn ? info.own_api_version : info.api_version;
    const Status begun =
        exchange->Begin(socket_path_, {method, "/v" + number + target, {}, json}, limits);
    if (!begun.ok()) {
      if (begun.code() == StatusCode::kUnavailable) Forget();
      return begun;
    }
    const int code = exchange->status_code();
    // 304: the container is already started, or stopped.
    if (code < 300 || code == 304) return exchange;
    std::string body;
    for (;;) {
      const StatusOr<std::string> piece = exchange->Read(limits);
      if (!piece.ok() || piece->empty() || body.size() > 64 * 1024) break;
      body += *piece;
    }
    const bool version_refused = code == 400 && body.find("client version") != std::string::npos;
    if (!version_refused || again) return Refusal(code, body);
    Forget();
  }
}

StatusOr<std::string> EngineApi::Get(const std::string& target, ApiVersion version) {
  const CallLimits limits = Within(kCallTimeout);
  DROVER_ASSIGN_OR_RETURN(auto exchange, Open("GET", target, limits, "", version));
  return ReadAll(*exchange, limits);
}

StatusOr<std::string> ReadAll(HttpExchange& exchange, const CallLimits& limits) {
  std::string body;
  for (;;) {
    DROVER_ASSIGN_OR_RETURN(const std::string piece, exchange.Read(limits));
    if (piece.empty()) return body;
    body += piece;
    if (body.size() > 32 * 1024 * 1024) return Internal("The Docker Engine's answer is too long");
  }
}

StatusOr<std::string> EngineApi::GetUnversioned(const std::string& target,
                                                const CallLimits& limits) {
  DROVER_RETURN_IF_ERROR(process_.MayConnect());
  DROVER_ASSIGN_OR_RETURN(const HttpAnswer answer,
                          Exchange(socket_path_, {"GET", target, {}, {}}, limits));
  if (answer.status_code >= 300) return Refusal(answer.status_code, answer.body);
  process_.Answered();
  return answer.body;
}

void EngineApi::Forget() {
  const std::lock_guard<std::mutex> lock(mutex_);
  info_.reset();
}

}  // namespace drover::agent
