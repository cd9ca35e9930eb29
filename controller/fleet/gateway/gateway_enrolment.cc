// Identities: tokens, enrolment, renewal, and the checks that go on while hosts are connected.
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "common/base/log.h"
#include "common/crypto/crypto.h"
#include "common/crypto/join_token.h"
#include "common/rpc/channel.h"
#include "controller/fleet/gateway/gateway.h"
#include "controller/fleet/identity.h"

namespace drover::fleet {
namespace {

constexpr size_t kHostNameMax = 63;
constexpr size_t kRequestMax = 16 * 1024;
constexpr size_t kHostIdBytes = 8;
constexpr Millis kLastSeenInterval{3'600'000};
constexpr Millis kRepeatJoinWithin = std::chrono::hours(24);

std::string TokenId(const std::string& secret_sha256) { return secret_sha256.substr(0, 12); }

// Whether `request` is the one that enrolled `host`. The certificate is then for the same key, so
// it gives nobody more than the first response did.
bool Repeats(const agent::v1::EnrollRequest& request, const store::HostRecord& host, Time now) {
  return !host.revoked && now < host.enrolled_at + kRepeatJoinWithin &&
         host.request_sha256 == crypto::Sha256Hex(request.certificate_signing_request());
}

agent::v1::EnrollResponse Enrolled(const HostId& id, const std::string& chain,
                                   const Authority& authority) {
  agent::v1::EnrollResponse response;
  response.set_host_id(id.str());
  response.set_certificate_chain(chain);
  response.set_ca_certificate(authority.certificate());
  return response;
}

Status CheckHostName(const std::string& name) {
  constexpr char kLetters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789";
  constexpr char kAllowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
  const bool fits = !name.empty() && name.size() <= kHostNameMax &&
                    name.find_first_of(kLetters) == 0 &&
                    name.find_first_not_of(kAllowed) == std::string::npos;
  if (fits) return OkStatus();
  return InvalidArgument("the host name \"" + name.substr(0, kHostNameMax) +
                         "\" is not valid: expected 1 to 63 letters, digits, dots, dashes and "
                         "underscores, a letter or digit first; choose one with --name");
}

}  // namespace

StatusOr<NewToken> Gateway::CreateToken(Millis ttl, int uses) {
  if (ttl == Millis(0)) ttl = kTokenLifeDefault;
  if (ttl < kTokenLifeMin || ttl > kTokenLifeMax) {
    return InvalidArgument(
        "a join token's lifetime must be between one minute and seven days, not " +
        FormatDuration(ttl) + "; choose another --ttl");
  }
  if (uses < 1 || uses > kTokenUsesMax) {
    return InvalidArgument("a join token is for 1 to " + std::to_string(kTokenUsesMax) +
                           " hosts, not " + std::to_string(uses) + "; choose another --uses");
  }
  const crypto::JoinToken token = crypto::NewJoinToken(authority_.digest());
  const Time now = clock_.Now();
  store::TokenRecord record;
  record.secret_sha256 = crypto::Sha256Hex(token.secret);
  record.created_at = now;
  record.expires_at = now + ttl;
  record.uses = uses;
  DROVER_RETURN_IF_ERROR(store_.AddToken(record));
  return NewToken{crypto::FormatJoinToken(token), record.expires_at, TokenId(record.secret_sha256)};
}

StatusOr<std::vector<TokenStatus>> Gateway::ListTokens() {
  DROVER_ASSIGN_OR_RETURN(const auto records, store_.ListTokens());
  DROVER_ASSIGN_OR_RETURN(const auto hosts, store_.ListHosts());
  std::map<std::string, std::vector<std::string>> joined;
  for (const store::HostRecord& host : hosts) {
    if (!host.revoked) joined[host.token_id].push_back(host.name);
  }
  const Time now = clock_.Now();
  std::vector<TokenStatus> tokens;
  for (const store::TokenRecord& record : records) {
    const std::string id = TokenId(record.secret_sha256);
    tokens.push_back({id, record.StateAt(now), record.uses, record.used, record.created_at,
                      record.expires_at, std::move(joined[id])});
  }
  return tokens;
}

StatusOr<TokenStatus> Gateway::RevokeToken(const std::string& id) {
  DROVER_ASSIGN_OR_RETURN(const auto records, store_.ListTokens());
  for (const store::TokenRecord& record : records) {
    if (TokenId(record.secret_sha256) != id) continue;
    DROVER_RETURN_IF_ERROR(store_.RevokeToken(record.secret_sha256));
  }
  // Read afterwards, so that a host that joined at the last moment is listed.
  DROVER_ASSIGN_OR_RETURN(const auto tokens, ListTokens());
  for (const TokenStatus& token : tokens) {
    if (token.id == id) return token;
  }
  return NotFound("no join token has this ID; list the IDs with `drover token ls --all`");
}

StatusOr<store::HostRecord> Gateway::AuthorizeAgent(const grpc::AuthContext& caller) const {
  const std::string uri = rpc::PeerUri(caller);
  if (uri.empty()) {
    return PermissionDenied(
        "this call needs an enrolled host's certificate; run `drover-agent join` on the host");
  }
  const std::optional<PeerIdentity> identity = ParsePeerUri(uri);
  if (!identity.has_value() || identity->role != Role::kAgent ||
      identity->fleet != authority_.fleet_name()) {
    return PermissionDenied("the certificate of " + uri + " does not belong to a host of fleet " +
                            authority_.fleet_name() + "; run `drover-agent join` on the host");
  }
  return hosts_.Admit(HostId(identity->id));
}

StatusOr<agent::v1::EnrollResponse> Gateway::Enroll(const agent::v1::EnrollRequest& request) {
  DROVER_RETURN_IF_ERROR(CheckHostName(request.host_name()));
  if (request.certificate_signing_request().size() > kRequestMax) {
    return InvalidArgument("the certificate signing request is longer than 16 KiB");
  }
  const Time now = clock_.Now();
  if (const auto known = hosts_.FindByName(request.host_name());
      known && Repeats(request, *known, now)) {
    agent::v1::RenewCertificateRequest again;
    again.set_certificate_signing_request(request.certificate_signing_request());
    DROVER_ASSIGN_OR_RETURN(const auto renewed, Renew(known->id, again));
    return Enrolled(known->id, renewed.certificate_chain(), authority_);
  }
  store::HostRecord host;
  do {
    host.id = HostId(crypto::RandomHex(kHostIdBytes));
  } while (hosts_.GetById(host.id).has_value());
  host.name = request.host_name();
  host.enrolled_at = now;
  host.token_id = TokenId(crypto::Sha256Hex(request.token_secret()));
  host.request_sha256 = crypto::Sha256Hex(request.certificate_signing_request());
  // Signed before the token is used up: a request that does not fit costs no token, and what was
  // signed in vain is thrown away.
  DROVER_ASSIGN_OR_RETURN(
      const IssuedCertificate issued,
      authority_.IssueAgent(request.certificate_signing_request(), host.id, host.name));
  host.certificate_serial = issued.serial_hex;
  host.certificate_ends = issued.not_after;
  const Status status = hosts_.Enroll(crypto::Sha256Hex(request.token_secret()), now, host);
  if (!status.ok()) {
    LogWarning("fleet", "refused to enroll host " + host.name + ": " + Message(status));
    return status;  // the store's sentence also says what to do
  }
  LogInfo("fleet", "enrolled host " + host.name + " as " + host.id.str());
  NotifyChanged(host.id);
  return Enrolled(host.id, issued.chain, authority_);
}

StatusOr<agent::v1::RenewCertificateResponse> Gateway::Renew(
    const HostId& host, const agent::v1::RenewCertificateRequest& request) {
  if (request.certificate_signing_request().size() > kRequestMax) {
    return InvalidArgument("the certificate signing request is longer than 16 KiB");
  }
  DROVER_ASSIGN_OR_RETURN(const store::HostRecord record, hosts_.Admit(host));
  DROVER_ASSIGN_OR_RETURN(
      const IssuedCertificate issued,
      authority_.IssueAgent(request.certificate_signing_request(), host, record.name));
  DROVER_ASSIGN_OR_RETURN(const store::HostRecord changed,
                          hosts_.Change(host, [&issued](store::HostRecord& now) {
                            now.certificate_serial = issued.serial_hex;
                            now.certificate_ends = issued.not_after;
                          }));
  // Revoked while it was being signed: the certificate would be refused anyway.
  DROVER_RETURN_IF_ERROR(hosts_.Admit(host).status());
  LogInfo("fleet", "renewed the certificate of host " + changed.name);
  NotifyChanged(host);
  agent::v1::RenewCertificateResponse response;
  response.set_certificate_chain(issued.chain);
  response.set_ca_certificate(authority_.certificate());
  return response;
}

void Gateway::RunChecks() {
  records_.Post(
      [this] {
        Check();
        RunChecks();
      },
      options_.check_interval);
}

void Gateway::Check() {
  const Time now = clock_.Now();
  const Status renewed = authority_.RenewServerCertificate();
  if (!renewed.ok()) LogError("fleet", "the controller's certificate: " + Message(renewed));
  const auto refused = hosts_.Reload(now);
  if (!refused.ok()) {
    LogError("fleet", "cannot read the hosts: " + Message(refused.status()));
    return;
  }
  for (const SessionPtr& session : *refused) {
    EndSession(session, PermissionDenied("this host was revoked or its certificate has expired; "
                                         "re-enroll it with a token from `drover token create`"));
  }
  std::vector<HostId> connected;
  for (const SessionPtr& session : hosts_.Sessions()) connected.push_back(session->host());
  const Status noted = hosts_.NoteSeen(connected, now, kLastSeenInterval);
  if (!noted.ok()) LogWarning("fleet", Message(noted));
}

}  // namespace drover::fleet
