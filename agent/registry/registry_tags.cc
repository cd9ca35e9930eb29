#include "agent/registry/registry_tags.h"

#include <re2/re2.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <thread>
#include <utility>

#include "common/base/quoting.h"

namespace drover::agent {
namespace {

constexpr size_t kPageSize = 1000;
constexpr size_t kMaxTags = 50'000;
constexpr int kMaxRequests = 1000;
constexpr int kMaxRateLimitWaits = 2;
constexpr char kManifestTypes[] =
    "application/vnd.oci.image.index.v1+json, application/vnd.oci.image.manifest.v1+json, "
    "application/vnd.docker.distribution.manifest.list.v2+json, "
    "application/vnd.docker.distribution.manifest.v2+json";
constexpr int kUnauthorized = 401, kForbidden = 403, kNotFound = 404, kTooManyRequests = 429;

// The first group of `pattern` in a header of that name; empty if there is none.
std::string FindInHeader(const RegistryResponse& response, const std::string& name,
                         const std::string& pattern) {
  const auto [begin, end] = response.headers.equal_range(name);
  std::string found;
  for (auto it = begin; it != end; ++it) {
    if (RE2::PartialMatch(it->second, "(?i)" + pattern, &found)) break;
  }
  return found;
}

std::string BearerParameter(const RegistryResponse& response, const std::string& name) {
  return FindInHeader(response, "www-authenticate", R"(\bBearer\b.*?\b)" + name + R"(="?([^",]*))");
}

std::string TextField(const nlohmann::json& object, const char* name) {
  return object.contains(name) && object[name].is_string() ? object[name].get<std::string>() : "";
}

std::string WithoutDefaultPort(const RegistryUrl& url) {
  const bool is_default = url.host.ends_with(url.tls ? ":443" : ":80");
  return is_default ? url.host.substr(0, url.host.rfind(':')) : url.host;
}

class TagReader {
 public:
  // With a `tag`, it only asks whether that one exists.
  TagReader(const TagQuery& query, const std::string& tag)
      : query_(query),
        wants_manifest_(!tag.empty()),
        url_{.tls = !query.endpoint.plain_http,
             .host = query.endpoint.host,
             .target = query.endpoint.api_path + "/" + query.path} {
    url_.target +=
        wants_manifest_ ? "/manifests/" + tag : "/tags/list?n=" + std::to_string(kPageSize);
    // One mirror can serve several registries.
    if (const std::string& origin = query.endpoint.mirror_of; !origin.empty())
      url_.target += (wants_manifest_ ? "?ns=" : "&ns=") + UrlWord(origin);
  }

  StatusOr<std::vector<std::string>> Read() {
    Status status;
    for (int i = 0; status.ok() && !done_; ++i) {
      status = i < kMaxRequests && tags_.size() <= kMaxTags ? Step() : Failure("has too many tags");
    }
    if (status.ok()) return std::move(tags_);
    const bool interrupted = answered_ && status.code() == StatusCode::kUnavailable;
    return interrupted ? FailedPrecondition(Message(status)) : status;
  }

  // Of the manifest that Read has found.
  StatusOr<Time> ReadBuildTime() {
    if (document_.contains("manifests")) {
      // All platforms of a release are built together. Attestations have none.
      const nlohmann::json all = document_["manifests"];
      const auto linux_image = std::find_if(all.begin(), all.end(), [](const nlohmann::json& one) {
        return one.contains("platform") && TextField(one["platform"], "os") == "linux";
      });
      if (linux_image == all.end()) return Failure("has no image for Linux");
      DROVER_RETURN_IF_ERROR(ReadByDigest("manifests", TextField(*linux_image, "digest")));
    }
    DROVER_RETURN_IF_ERROR(ReadByDigest("blobs", TextField(document_["config"], "digest")));
    const std::optional<Time> created = ParseTime(TextField(document_, "created"));
    if (!created) return Failure("has an image without a build time");
    return *created;
  }

 private:
  Status ReadByDigest(const std::string& kind, const std::string& digest) {
    constexpr int kMostRedirects = 3;
    if (!RE2::FullMatch(digest, R"(\w+:[[:xdigit:]]+)"))
      return Failure("answered without a digest");
    RegistryRequest request{.url = url_,
                            .verify = !query_.endpoint.insecure,
                            .authorization = authorization_,
                            .accept = kManifestTypes};
    const std::string& origin = query_.endpoint.mirror_of;
    request.url.target = query_.endpoint.api_path + "/" + query_.path + "/" + kind + "/" + digest +
                         (origin.empty() ? "" : "?ns=" + UrlWord(origin));
    for (int redirects = 0;; ++redirects) {
      DROVER_ASSIGN_OR_RETURN(const RegistryResponse response, Send(request));
      document_ = nlohmann::json::parse(response.body, nullptr, false);
      if (response.status == 200 && document_.is_object()) return OkStatus();
      const auto next = request.url.Resolve(FindInHeader(response, "location", "(.*)"));
      if (response.status / 100 != 3 || !next || (url_.tls && !next->tls) ||
          redirects == kMostRedirects)
        return Failure("answered " + std::to_string(response.status) + " for " + digest);
      if (next->host != url_.host) request.authorization.clear();
      request.url = *next;
    }
  }

  [[nodiscard]] Status Failure(const std::string& what) const {
    return FailedPrecondition(url_.host + "/" + query_.path + " " + what);
  }

  [[nodiscard]] Status Denied() const {
    const std::string registry = query_.endpoint.host;
    const bool anonymous = !login_ || login_->empty();
    // Docker Hub answers alike for private and missing repositories.
    if (anonymous && registry == kDockerHubHost) return Missing();
    return Failure(std::string(anonymous ? "requires a login" : "refused this host's login") +
                   "; as the agent's user, run: docker login" +
                   (registry == kDockerHubHost ? "" : " " + registry));
  }

  [[nodiscard]] Status Missing() const {
    return NotFound(url_.host + " does not offer " + query_.path);
  }

  // Waits as long as a rate limit asks, or else a second, if there is time.
  StatusOr<RegistryResponse> Send(const RegistryRequest& request) {
    for (int waits = 0;; ++waits) {
      DROVER_ASSIGN_OR_RETURN(RegistryResponse response, query_.send(request));
      if (response.status != kTooManyRequests) return response;
      const std::string after = FindInHeader(response, "retry-after", R"(^(\d{1,6})$)");
      const std::chrono::seconds delay(after.empty() ? 1 : std::stoi(after));
      if (waits == kMaxRateLimitWaits ||
          std::chrono::steady_clock::now() + delay >= query_.deadline) {
        return Failure("is rate limited; try again " +
                       (after.empty() ? "later" : "in " + after + " s"));
      }
      std::this_thread::sleep_for(delay);
    }
  }

  Status Step() {
    const StatusOr<RegistryResponse> response =
        Send({.url = url_,
              .verify = !query_.endpoint.insecure,
              .authorization = authorization_,
              .accept = wants_manifest_ ? kManifestTypes : ""});
    if (response.status().code() == StatusCode::kUnavailable && !answered_ && url_.tls &&
        query_.endpoint.insecure) {
      url_.tls = false;
      return OkStatus();
    }
    DROVER_RETURN_IF_ERROR(response.status());
    answered_ = true;
    // A token can expire between two pages.
    if (response->status == kUnauthorized && !std::exchange(just_authorized_, true))
      return Authorize(*response);
    if (response->status == kUnauthorized || response->status == kForbidden) return Denied();
    if (response->status == kNotFound && tags_.empty()) return Missing();
    if (response->status / 100 == 3) return Follow(FindInHeader(*response, "location", "(.*)"));
    if (response->status != 200) return Failure("answered " + std::to_string(response->status));
    just_authorized_ = false;
    return TakePage(*response);
  }

  Status Authorize(const RegistryResponse& challenge) {
    if (!login_) {
      DROVER_ASSIGN_OR_RETURN(login_, query_.login());
    }
    const std::string realm = BearerParameter(challenge, "realm");
    if (realm.empty()) {
      authorization_ = login_->authorization;
      return authorization_.empty() ? Denied() : OkStatus();
    }
    const std::optional<RegistryUrl> server = url_.Resolve(realm);
    if (!server || (!server->tls && url_.tls && !query_.endpoint.insecure))
      return Failure("names a token server without HTTPS");
    RegistryRequest request{.url = *server, .verify = !query_.endpoint.insecure};
    const std::string parameters = "service=" + UrlWord(BearerParameter(challenge, "service")) +
                                   "&scope=" + UrlWord("repository:" + query_.path + ":pull");
    if (login_->identity_token.empty()) {
      request.url.target +=
          (server->target.find('?') == std::string::npos ? "?" : "&") + parameters;
      request.authorization = login_->authorization;
    } else {
      request.form = parameters + "&client_id=drover&grant_type=refresh_token&refresh_token=" +
                     UrlWord(login_->identity_token);
    }
    DROVER_ASSIGN_OR_RETURN(const RegistryResponse response, Send(request));
    if (response.status == kUnauthorized || response.status == kForbidden) return Denied();
    const auto body = nlohmann::json::parse(response.body, nullptr, false);
    std::string token = TextField(body, "token");
    if (token.empty()) token = TextField(body, "access_token");
    if (token.empty()) {
      return Failure("got no token: " + server->host + " answered " +
                     std::to_string(response.status));
    }
    authorization_ = "Bearer " + token;
    return OkStatus();
  }

  Status Follow(const std::string& link) {
    const std::optional<RegistryUrl> next = url_.Resolve(link);
    if (!next || (next->host != url_.host && WithoutDefaultPort(*next) != WithoutDefaultPort(url_)))
      return Failure("continues its tags on another server");
    // Behind a proxy, a registry may not know its own scheme.
    url_.target = next->target;
    return OkStatus();
  }

  Status TakePage(const RegistryResponse& response) {
    const auto body = nlohmann::json::parse(response.body, nullptr, false);
    if (wants_manifest_) {
      done_ = true;
      document_ = body;
      return body.contains("schemaVersion") ? OkStatus() : Failure("answered without a manifest");
    }
    if (!body.contains("tags") || !(body["tags"].is_array() || body["tags"].is_null()))
      return Failure("answered without a list of tags");
    for (const nlohmann::json& tag : body["tags"]) {
      if (tag.is_string()) tags_.push_back(tag.get<std::string>());
    }
    const std::string next = FindInHeader(response, "link", R"(<([^>]*)>[^<]*\brel="?next\b)");
    if (!next.empty()) return Follow(next);
    // Without a link, a full page may still have a successor.
    done_ = body["tags"].size() != kPageSize || tags_.empty() || tags_.back() == last_;
    if (done_) return OkStatus();
    last_ = tags_.back();
    return Follow("?n=" + std::to_string(kPageSize) + "&last=" + UrlWord(last_));
  }

  const TagQuery& query_;
  const bool wants_manifest_;
  RegistryUrl url_;
  std::optional<RegistryLogin> login_;
  std::string authorization_, last_;
  std::vector<std::string> tags_;
  nlohmann::json document_;  // the last manifest or configuration
  bool answered_ = false, just_authorized_ = false, done_ = false;
};

}  // namespace

StatusOr<std::vector<std::string>> ListRegistryTags(const TagQuery& query) {
  return TagReader(query, "").Read();
}

Status FindRegistryTag(const TagQuery& query, const std::string& tag) {
  return TagReader(query, tag).Read().status();
}

StatusOr<Time> ReadBuildTime(const TagQuery& query, const std::string& tag) {
  TagReader reader(query, tag);
  DROVER_RETURN_IF_ERROR(reader.Read().status());
  return reader.ReadBuildTime();
}

}  // namespace drover::agent
