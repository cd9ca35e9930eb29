#include "controller/store/postgres/fleet_tables.h"

#include <algorithm>
#include <string>
#include <vector>

#include "common/base/files.h"
#include "common/crypto/crypto.h"
#include "common/crypto/seal.h"
#include "controller/store/postgres/settings.h"
#include "controller/store/schema.h"

namespace drover::store {
namespace {

constexpr size_t kFleetKeyBytes = 32;

// Every release reads these before it looks at the schema, so their columns never change.
constexpr char kFleetTables[] = R"sql(
CREATE TABLE leadership (
  one INTEGER PRIMARY KEY CHECK (one = 1),
  term INTEGER NOT NULL,
  turn INTEGER NOT NULL,
  commits INTEGER NOT NULL,
  holder TEXT NOT NULL,
  name TEXT NOT NULL);
INSERT INTO leadership VALUES (1, 0, 0, 0, '', '');
CREATE TABLE controllers (
  address TEXT PRIMARY KEY,
  version TEXT NOT NULL,
  problem TEXT NOT NULL,
  seen_at TIMESTAMPTZ NOT NULL);
CREATE TABLE authority (
  one INTEGER PRIMARY KEY CHECK (one = 1),
  certificate TEXT NOT NULL,
  sealed_key BLOB NOT NULL,
  fleet_key_sha256 TEXT NOT NULL);
CREATE TABLE backups (
  one INTEGER PRIMARY KEY CHECK (one = 1),
  since_ms INTEGER NOT NULL,
  last_ms INTEGER);
INSERT INTO backups VALUES (1, unixepoch() * 1000, NULL);
)sql";

// What sha256sum prints for the file.
std::string FleetKeyDigest(const std::string& key) { return crypto::Sha256Hex(key + "\n"); }

StatusOr<std::string> ReadFleetKey(const PostgresOptions& options) {
  return ReadSecretFile("database.fleet_key_file", options.fleet_key_file);
}

StatusOr<std::string> ReadOrCreateFleetKey(const PostgresOptions& options) {
  StatusOr<std::string> key = ReadFleetKey(options);
  if (key.status().code() == StatusCode::kNotFound) {
    key = crypto::RandomHex(kFleetKeyBytes);
    DROVER_RETURN_IF_ERROR(WriteFileAtomically(options.fleet_key_file, *key + "\n", 0600));
  }
  if (key.ok() && (key->size() != 2 * kFleetKeyBytes ||
                   key->find_first_not_of("0123456789abcdef") != std::string::npos)) {
    return FailedPrecondition("database.fleet_key_file: " + options.fleet_key_file +
                              " is not a fleet key of 64 hexadecimal digits; name a file that does "
                              "not exist, and one is created");
  }
  return key;
}

Status CheckServerSettings(PostgresDatabase& database) {
  const PostgresRows rows = database.Send(
      {"SELECT current_setting('server_encoding'), current_setting('synchronous_commit')"});
  if (rows.Bytes(0, 0) != "UTF8") {
    return FailedPrecondition("the database " + database.name() + " has the encoding " +
                              std::string(rows.Bytes(0, 0)) + ": use one with ENCODING 'UTF8'");
  }
  if (rows.Bytes(0, 1) != "off") return OkStatus();
  return FailedPrecondition("the database " + database.name() +
                            " has synchronous_commit = off, so a crash would lose confirmed "
                            "commits: run ALTER ROLE … SET synchronous_commit = on");
}

}  // namespace

StatusOr<std::unique_ptr<PostgresDatabase>> ConnectToFleet(const PostgresOptions& options) {
  DROVER_RETURN_IF_ERROR(CheckPostgresUrl(options.url));
  auto database = PostgresDatabase::Connect(options);
  if (!database.ok()) {
    return Annotate(database.status(), "cannot connect to the database " + options.url);
  }
  DROVER_RETURN_IF_ERROR((*database)->Run([&] { return CheckServerSettings(**database); }));
  return database;
}

Status CreateFleetTables(const PostgresOptions& options, const CertificateAuthority& ca,
                         int version, const std::function<Status(Database&)>& fill) {
  DROVER_ASSIGN_OR_RETURN(const auto database, ConnectToFleet(options));
  database->AllowSlowAnswers();
  return database->InTransaction([&]() -> Status {
    if (!database->Tables().empty()) {
      return FailedPrecondition("the database " + options.url +
                                " is not empty; nothing was changed. Name an empty one in "
                                "database.url, or remove the database setting to use SQLite");
    }
    database->Execute(kFleetTables);
    for (int step = 1; step <= version; ++step) ApplySchemaStep(database.get(), step);
    DROVER_RETURN_IF_ERROR(fill(*database));
    DROVER_ASSIGN_OR_RETURN(const std::string key, ReadOrCreateFleetKey(options));
    DROVER_ASSIGN_OR_RETURN(const std::string sealed, crypto::Seal(key, ca.key, ca.certificate));
    Statement add(*database, "INSERT INTO authority VALUES (1, ?1, ?2, ?3)");
    Use(add, ca.certificate, Blob{sealed}, FleetKeyDigest(key)).Later();
    return OkStatus();
  });
}

Status CreatePostgresFleet(const PostgresOptions& options, const CertificateAuthority& ca) {
  return CreateFleetTables(options, ca, SchemaVersion(), [](Database&) { return OkStatus(); });
}

StatusOr<CertificateAuthority> ReadFleetCa(const PostgresOptions& options, Database& database) {
  return database.Run([&]() -> StatusOr<CertificateAuthority> {
    const std::vector<std::string> tables = database.Tables();
    if (std::ranges::find(tables, "leadership") == tables.end()) {
      return FailedPrecondition("the database " + options.url +
                                " holds no Drover fleet: check database.url. To move a fleet "
                                "there, run drover-controller "
                                "restore FILE; for a new fleet, drover-controller init");
    }
    DROVER_RETURN_IF_ERROR(KnownSchemaOf(&database).status());
    Statement read(database, "SELECT certificate, sealed_key, fleet_key_sha256 FROM authority");
    Use row(read);
    if (!row.Next())
      return DataLoss("the database " + options.url + " has no CA: restore a backup");
    StatusOr<std::string> key = ReadFleetKey(options);
    if (key.ok() && FleetKeyDigest(*key) != row.Text(2)) {
      key = FailedPrecondition(options.fleet_key_file + " is not the key of this fleet");
    }
    if (!key.ok()) {
      return FailedPrecondition(
          Message(key.status()) + ". The database " + options.url +
          " needs the fleet key whose sha256sum is " + row.Text(2) +
          ": copy it from another controller, and make it readable for this user");
    }
    const auto ca_key = crypto::Unseal(*key, row.Text(1), row.Text(0));
    if (ca_key.ok()) return CertificateAuthority{*ca_key, row.Text(0)};
    return DataLoss("the CA in the database " + options.url + " is damaged: restore a backup");
  });
}

}  // namespace drover::store
