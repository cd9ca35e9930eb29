#include "common/base/printed_commands.h"
#include "controller/store/sql_store.h"

namespace drover::store {
namespace {

std::optional<int64_t> OptionalMillis(const std::optional<Time>& time) {
  return time ? std::optional<int64_t>(ToUnixMillis(*time)) : std::nullopt;
}

HostRecord ReadHost(const Use& row) {
  HostRecord host;
  host.id = HostId(row.Text(0));
  host.name = row.Text(1);
  host.enrolled_at = FromUnixMillis(row.Int(2));
  host.cordoned = row.Int(3) != 0;
  host.revoked = row.Int(4) != 0;
  host.certificate_serial = row.Text(5);
  host.certificate_ends = FromUnixMillis(row.Int(6));
  host.last_seen = FromUnixMillis(row.Int(7));
  host.token_id = row.Text(8);
  host.request_sha256 = row.Text(9);
  return host;
}

std::string SelectTokens(const std::string& clause) {
  return "SELECT secret_sha256, created_at_ms, expires_at_ms, used_at_ms, uses, used, revoked FROM "
         "tokens " +
         clause;
}

TokenRecord ReadToken(const Use& row) {
  TokenRecord token;
  token.secret_sha256 = row.Text(0);
  token.created_at = FromUnixMillis(row.Int(1));
  token.expires_at = FromUnixMillis(row.Int(2));
  if (!row.IsNull(3)) token.used_at = FromUnixMillis(row.Int(3));
  token.uses = static_cast<int>(row.Int(4));
  token.used = static_cast<int>(row.Int(5));
  token.revoked = row.Int(6) != 0;
  return token;
}

Status NameTaken(const std::string& name) {
  return AlreadyExists("a host named " + name +
                       " is enrolled already. If this host replaces it, run `" +
                       printed::RevokeHost(name) + "` and join again");
}

Status TokenUnknown() {
  return Unauthenticated(
      "this controller did not create the join token: create one here with drover token create");
}

Status CheckUsable(const TokenRecord& token, Time now) {
  const auto refuse = [](const std::string& reason) {
    return Unauthenticated(
        reason + ": create another with drover token create, and add --uses N for several hosts");
  };
  switch (token.StateAt(now)) {
    case TokenState::kRevoked:
      return refuse("the join token was revoked");
    case TokenState::kUsed:
      return refuse("the join token was used at " + FormatTime(token.used_at.value_or(now)) +
                    " and has no uses left (limit " + std::to_string(token.uses) + ")");
    case TokenState::kExpired:
      return refuse("the join token expired at " + FormatTime(token.expires_at));
    case TokenState::kActive:
      break;
  }
  return OkStatus();
}

}  // namespace

SqlStore::FleetStatements::FleetStatements(Database& db)
    : add_token(db,
                "INSERT INTO tokens (secret_sha256, created_at_ms, expires_at_ms, "
                "used_at_ms, uses, used, revoked) VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7) ON CONFLICT "
                "DO NOTHING"),
      find_token(db, SelectTokens("WHERE secret_sha256 = ?1")),
      use_token(db, "UPDATE tokens SET used_at_ms = ?2, used = used + 1 WHERE secret_sha256 = ?1"),
      list_tokens(db, SelectTokens("ORDER BY created_at_ms DESC, secret_sha256")),
      revoke_token(db, "UPDATE tokens SET revoked = 1 WHERE secret_sha256 = ?1"),
      find_host(db, "SELECT 1 FROM hosts WHERE (name = ?1 AND revoked = 0 AND id <> ?2)"),
      add_host(db,
               "INSERT INTO hosts (id, name, enrolled_at_ms, cordoned, revoked, "
               "certificate_serial, certificate_ends_ms, last_seen_ms, token_id, request_sha256) "
               "VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10) ON CONFLICT DO NOTHING"),
      list_hosts(db,
                 "SELECT id, name, enrolled_at_ms, cordoned, revoked, certificate_serial, "
                 "certificate_ends_ms, last_seen_ms, token_id, request_sha256 FROM hosts ORDER BY "
                 "name, id"),
      update_host(db,
                  "UPDATE hosts SET name = ?2, enrolled_at_ms = ?3, cordoned = ?4, revoked = ?5, "
                  "certificate_serial = ?6, certificate_ends_ms = ?7, last_seen_ms = ?8 "
                  "WHERE id = ?1"),
      set_last_seen(db, "UPDATE hosts SET last_seen_ms = ?2 WHERE id = ?1") {}

Status SqlStore::AddToken(const TokenRecord& token) {
  const std::lock_guard<std::mutex> lock(mutex_);
  return database_->InTransaction([&]() -> Status {
    const int added = Use(fleet_.add_token, token.secret_sha256, ToUnixMillis(token.created_at),
                          ToUnixMillis(token.expires_at), OptionalMillis(token.used_at),
                          int64_t{token.uses}, int64_t{token.used}, token.revoked)
                          .Run();
    return added == 1 ? OkStatus() : AlreadyExists("this join token exists: make another one");
  });
}

StatusOr<std::vector<TokenRecord>> SqlStore::ListTokens() {
  const std::lock_guard<std::mutex> lock(mutex_);
  return database_->Run([&]() -> StatusOr<std::vector<TokenRecord>> {
    Use rows(fleet_.list_tokens);
    std::vector<TokenRecord> tokens;
    while (rows.Next()) tokens.push_back(ReadToken(rows));
    return tokens;
  });
}

Status SqlStore::RevokeToken(const std::string& secret_sha256) {
  const std::lock_guard<std::mutex> lock(mutex_);
  return database_->InTransaction([&]() -> Status {
    if (Use(fleet_.revoke_token, secret_sha256).Run() == 1) return OkStatus();
    return NotFound("there is no such join token: list them with drover token ls");
  });
}

Status SqlStore::Enroll(const std::string& secret_sha256, Time now, const HostRecord& host) {
  const std::lock_guard<std::mutex> lock(mutex_);
  return database_->InTransaction([&]() -> Status {
    {
      Use token(fleet_.find_token, secret_sha256);
      if (!token.Next()) return TokenUnknown();
      DROVER_RETURN_IF_ERROR(CheckUsable(ReadToken(token), now));
    }
    Use(fleet_.use_token, secret_sha256, ToUnixMillis(now)).Later();
    if (Use(fleet_.find_host, host.name, host.id.str()).Next()) return NameTaken(host.name);
    const int added = Use(fleet_.add_host, host.id.str(), host.name, ToUnixMillis(host.enrolled_at),
                          host.cordoned, host.revoked, host.certificate_serial,
                          ToUnixMillis(host.certificate_ends), ToUnixMillis(host.last_seen),
                          host.token_id, host.request_sha256)
                          .Run();
    if (added == 1) return OkStatus();
    return AlreadyExists("a host with the id " + host.id.str() + " is enrolled already");
  });
}

StatusOr<std::vector<HostRecord>> SqlStore::ListHosts() {
  const std::lock_guard<std::mutex> lock(mutex_);
  return database_->Run([&]() -> StatusOr<std::vector<HostRecord>> {
    Use rows(fleet_.list_hosts);
    std::vector<HostRecord> hosts;
    while (rows.Next()) hosts.push_back(ReadHost(rows));
    return hosts;
  });
}

Status SqlStore::UpdateHost(const HostRecord& host) {
  const std::lock_guard<std::mutex> lock(mutex_);
  return database_->InTransaction([&]() -> Status {
    if (!host.revoked && Use(fleet_.find_host, host.name, host.id.str()).Next()) {
      return NameTaken(host.name);
    }
    const int updated =
        Use(fleet_.update_host, host.id.str(), host.name, ToUnixMillis(host.enrolled_at),
            host.cordoned, host.revoked, host.certificate_serial,
            ToUnixMillis(host.certificate_ends), ToUnixMillis(host.last_seen))
            .Run();
    if (updated == 1) return OkStatus();
    return NotFound("no host has the id " + host.id.str() + ": drover host ls names the hosts");
  });
}

Status SqlStore::SetLastSeen(const std::vector<HostId>& hosts, Time at) {
  const std::lock_guard<std::mutex> lock(mutex_);
  return database_->InTransaction([&]() -> Status {
    for (const HostId& host : hosts) {
      Use(fleet_.set_last_seen, host.str(), ToUnixMillis(at)).Later();
    }
    return OkStatus();
  });
}

}  // namespace drover::store
