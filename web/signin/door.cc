#include "web/signin/door.h"

#include <algorithm>
#include <optional>

#include "common/base/words.h"
#include "common/crypto/crypto.h"

namespace drover::web {
namespace {

constexpr int kMaxFailures = 10;
constexpr Millis kFailureWindow{60'000};
constexpr size_t kMaxAddresses = 10'000;

// Empty for any other scheme. Schemes are case-insensitive.
std::string BearerToken(const std::string& authorization) {
  const std::string scheme = Lower(authorization.substr(0, authorization.find_first_of(" \t")));
  return scheme == "bearer" ? Trimmed(authorization.substr(scheme.size())) : "";
}

// Proxies send names in UTF-8 or in ISO 8859-1, the historical encoding of headers. In the latter,
// bytes 0x80 to 0xBF are not letters.
std::string HeaderText(const std::string& header) {
  std::string name;
  for (const char c : header) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte >= 0x80 && byte < 0xC0) return header;
    name += byte < 0x80 ? std::string{c} : std::string{'\xC3', static_cast<char>(byte - 0x40)};
  }
  return name;
}

}  // namespace

Door::Door(std::vector<Token> tokens, Proxy proxy, Sessions& sessions, Clock& clock)
    : tokens_(std::move(tokens)), proxy_(std::move(proxy)), sessions_(sessions), clock_(clock) {}

bool Door::IsProxy(const Visitor& visitor) const {
  return std::find(proxy_.peers.begin(), proxy_.peers.end(), visitor.peer) != proxy_.peers.end() &&
         crypto::EqualInConstantTime(visitor.header("drover-proxy-secret"), proxy_.secret);
}

std::string Door::AddressOf(const Visitor& visitor) const {
  if (!IsProxy(visitor)) return visitor.peer;
  // The last one is the proxy's own word; those before it are the caller's.
  const std::vector<std::string> way = SplitList(visitor.list("x-forwarded-for"), ",;");
  return way.empty() ? visitor.peer : way.back();
}

StatusOr<Person> Door::Identify(const Visitor& visitor) {
  const std::string token = BearerToken(visitor.header("authorization"));
  if (std::optional<Person> program = ByToken(token)) return *program;
  // Any other Authorization header may have been meant for a proxy.
  if (!proxy_.roles.empty() && IsProxy(visitor)) {
    const std::string user = visitor.header(proxy_.user_header);
    if (!user.empty()) return ByProxy(visitor, HeaderText(user));
  }
  StatusOr<Person> person = sessions_.Find(visitor.header("cookie"));
  if (person.ok() || token.empty()) return person;
  // Counted apart from sign-in links, which a forwarded ID token must not block.
  const std::string address = "token from " + AddressOf(visitor);
  DROVER_RETURN_IF_ERROR(MayTry(address));
  Failed(address);
  return Unauthenticated("unknown bearer token: check tokens in web.yaml");
}

std::optional<Person> Door::ByToken(const std::string& secret) const {
  if (secret.empty()) return std::nullopt;
  // Hashes are of one length, so that not even a token's length shows.
  const std::string digest = crypto::Sha256Hex(secret);
  for (const Token& token : tokens_) {
    if (crypto::EqualInConstantTime(digest, crypto::Sha256Hex(token.secret))) {
      return Person{token.role, token.name, "", token.may};
    }
  }
  return std::nullopt;
}

StatusOr<Person> Door::ByProxy(const Visitor& visitor, const std::string& user) const {
  DROVER_RETURN_IF_ERROR(CheckName(user));
  std::optional<Role> role;
  // Some proxies write semicolons.
  for (const std::string& item : SplitList(HeaderText(visitor.list(proxy_.groups_header)), ",;")) {
    // A pipe separates groups too, unless it is part of a configured name.
    for (const std::string& group :
         proxy_.roles.contains(item) ? std::vector{item} : SplitList(item, "|")) {
      const auto found = proxy_.roles.find(group);
      if (found != proxy_.roles.end() && (!role || found->second > *role)) role = found->second;
    }
  }
  if (!role) {
    return PermissionDenied("none of the groups of " + user +
                            " has a role: check proxy.roles and proxy.groups in web.yaml");
  }
  return Person{*role, user, "", {}};
}

Status Door::MayTry(const std::string& address) {
  const std::lock_guard lock(mutex_);
  const auto found = failures_.find(address);
  if (found == failures_.end()) return OkStatus();
  if (clock_.Now() - found->second.since >= kFailureWindow) {
    failures_.erase(found);
    return OkStatus();
  }
  if (found->second.count < kMaxFailures) return OkStatus();
  return MakeStatus(StatusCode::kResourceExhausted,
                    "too many failed sign-ins from your address; try again in a minute");
}

void Door::Failed(const std::string& address) {
  const std::lock_guard lock(mutex_);
  const Time now = clock_.Now();
  if (failures_.size() >= kMaxAddresses) {
    std::erase_if(failures_,
                  [&](const auto& entry) { return now - entry.second.since >= kFailureWindow; });
    // Whoever has so many addresses is not stopped by this.
    if (failures_.size() >= kMaxAddresses) failures_.clear();
  }
  Failures& failures = failures_[address];
  if (failures.count == 0 || now - failures.since >= kFailureWindow) failures = {now, 0};
  ++failures.count;
}

}  // namespace drover::web
