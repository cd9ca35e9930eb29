#include "controller/store/schema.h"

#include <algorithm>
#include <array>
#include <mutex>
#include <string>
#include <vector>

namespace drover::store {
namespace {

// A step that was in a release is never edited; the next one follows it. Both databases run
// these: see Database::Execute.
constexpr std::array<const char*, 6> kSteps = {
    // 1. `number` stands for a rollout in other tables; ended_as is NULL or the store.v1.Phase it
    // ended in; records.rollout is NULL for the fleet's.
    R"sql(
CREATE TABLE counters (name TEXT PRIMARY KEY, value INTEGER NOT NULL) WITHOUT ROWID;
INSERT INTO counters VALUES ('epoch', 0);

CREATE TABLE plans (id TEXT PRIMARY KEY, data BLOB NOT NULL);
CREATE TABLE rollouts (
  number INTEGER PRIMARY KEY,
  id TEXT NOT NULL UNIQUE,
  plan TEXT NOT NULL REFERENCES plans (id),
  cluster TEXT NOT NULL,
  ended_as INTEGER,
  state BLOB NOT NULL);
CREATE INDEX rollouts_of_cluster ON rollouts (cluster, number);
CREATE INDEX rollouts_unfinished ON rollouts (number) WHERE ended_as IS NULL;
CREATE TABLE rollout_checks (
  rollout INTEGER PRIMARY KEY REFERENCES rollouts (number),
  data BLOB NOT NULL);
CREATE TABLE records (
  sequence INTEGER PRIMARY KEY,
  at_ms INTEGER NOT NULL,
  rollout INTEGER REFERENCES rollouts (number),
  data BLOB NOT NULL);
CREATE INDEX records_of_rollout ON records (rollout, sequence);

CREATE TABLE tokens (
  secret_sha256 TEXT PRIMARY KEY,
  created_at_ms INTEGER NOT NULL,
  expires_at_ms INTEGER NOT NULL,
  used_at_ms INTEGER);
CREATE TABLE hosts (
  id TEXT PRIMARY KEY,
  name TEXT NOT NULL,
  enrolled_at_ms INTEGER NOT NULL,
  cordoned INTEGER NOT NULL,
  revoked INTEGER NOT NULL,
  certificate_serial TEXT NOT NULL,
  certificate_ends_ms INTEGER NOT NULL,
  last_seen_ms INTEGER NOT NULL);
CREATE UNIQUE INDEX hosts_by_name ON hosts (name) WHERE revoked = 0;

CREATE TABLE clusters (name TEXT PRIMARY KEY, file TEXT NOT NULL, applied_at_ms INTEGER NOT NULL);
)sql",
    // 2. Campaigns: ended_as is NULL or the store.v1.CampaignPhase it ended in. A record is of a
    // rollout, of a campaign, or of the fleet.
    R"sql(
CREATE TABLE campaigns (
  number INTEGER PRIMARY KEY,
  id TEXT NOT NULL UNIQUE,
  ended_as INTEGER,
  state BLOB NOT NULL);
CREATE INDEX campaigns_unfinished ON campaigns (number) WHERE ended_as IS NULL;
ALTER TABLE records ADD COLUMN campaign INTEGER REFERENCES campaigns (number);
CREATE INDEX records_of_campaign ON records (campaign, sequence) WHERE campaign IS NOT NULL;
)sql",
    // 3. Who was given an operator's certificate; revoked_at_ms is 0 for those who are not revoked.
    R"sql(
CREATE TABLE operators (
  name TEXT PRIMARY KEY,
  role TEXT NOT NULL,
  certificate_serial TEXT NOT NULL,
  certificate_ends_ms INTEGER NOT NULL,
  created_at_ms INTEGER NOT NULL,
  created_by TEXT NOT NULL,
  revoked_at_ms INTEGER NOT NULL) WITHOUT ROWID;
)sql",
    // 4. Tokens for several hosts, and what each host joined with.
    R"sql(
ALTER TABLE tokens ADD COLUMN uses INTEGER NOT NULL DEFAULT 1;
ALTER TABLE tokens ADD COLUMN used INTEGER NOT NULL DEFAULT 0;
ALTER TABLE tokens ADD COLUMN revoked INTEGER NOT NULL DEFAULT 0;
UPDATE tokens SET used = 1 WHERE used_at_ms IS NOT NULL;
ALTER TABLE hosts ADD COLUMN token_id TEXT NOT NULL DEFAULT '';
ALTER TABLE hosts ADD COLUMN request_sha256 TEXT NOT NULL DEFAULT '';
)sql",
    // 5. `kind` is an AttentionSet.
    R"sql(
CREATE TABLE attention_keys (
  kind INTEGER NOT NULL,
  name TEXT NOT NULL,
  PRIMARY KEY (kind, name)) WITHOUT ROWID;
)sql",
    // 6. For expiring plans. The age of existing plans counts from now.
    R"sql(
ALTER TABLE plans ADD COLUMN created_at_ms INTEGER NOT NULL DEFAULT 0;
CREATE INDEX rollouts_of_plan ON rollouts (plan);
UPDATE plans SET created_at_ms = unixepoch() * 1000 WHERE id NOT IN (SELECT plan FROM rollouts);
)sql",
};

// 0 for a new database.
StatusOr<int> Version(Database* database) {
  const std::vector<std::string> tables = database->Tables();
  if (tables.empty()) return 0;
  if (std::ranges::find(tables, "schema_steps") == tables.end()) {
    return FailedPrecondition(
        "the database " + database->name() +
        " belongs to another program: give drover-controller a data directory of its own");
  }
  Statement newest(*database, "SELECT coalesce(max(version), 0) FROM schema_steps");
  return static_cast<int>(Use(newest).Single());
}

}  // namespace

int SchemaVersion() { return static_cast<int>(kSteps.size()); }

StatusOr<int> KnownSchemaOf(Database* database) {
  DROVER_ASSIGN_OR_RETURN(const int present, database->Run([&] { return Version(database); }));
  if (present <= SchemaVersion()) return present;
  return FailedPrecondition("the database " + database->name() + " has schema " +
                            std::to_string(present) + ", this drover-controller knows up to " +
                            std::to_string(SchemaVersion()) +
                            ": run the newer drover-controller that wrote it, or restore the "
                            "backup made before that one was installed");
}

void ApplySchemaStep(Database* database, int version) {
  if (version == 1) {
    database->Execute(
        "CREATE TABLE IF NOT EXISTS schema_steps "
        "(version INTEGER PRIMARY KEY, applied_at_ms INTEGER NOT NULL)");
  }
  database->Execute(kSteps.at(static_cast<size_t>(version - 1)));
  database->Execute("INSERT INTO schema_steps VALUES (" + std::to_string(version) +
                    ", unixepoch() * 1000)");
}

Status BringUpToDate(Database* database) {
  const std::lock_guard<std::mutex> lock(database->mutex());
  DROVER_ASSIGN_OR_RETURN(const int present, KnownSchemaOf(database));
  for (int version = present + 1; version <= SchemaVersion(); ++version) {
    DROVER_RETURN_IF_ERROR(database->InTransaction([&] {
      ApplySchemaStep(database, version);
      return OkStatus();
    }));
  }
  return OkStatus();
}

}  // namespace drover::store
