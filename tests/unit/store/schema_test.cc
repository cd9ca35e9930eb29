// A database that an older drover-controller wrote opens whole.
#include <SQLiteCpp/SQLiteCpp.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>

#include "controller/store/store.h"
#include "tests/support/fields.h"
#include "tests/support/sample_rollout.h"
#include "tests/support/temp_folder.h"

namespace drover::store {
namespace {

// As it was released; never edited.
constexpr char kSchemaOne[] = R"sql(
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
)sql";

constexpr char kTables[] =
    "CREATE TABLE schema_steps (version INTEGER PRIMARY KEY, applied_at_ms INTEGER NOT NULL);"
    "INSERT INTO schema_steps VALUES (1, 0);";

// What is in the database `from`, as schema 1 had it.
void Copy(SQLite::Database* to, const std::string& from) {
  to->exec("ATTACH '" + from + "' AS new");
  to->exec("INSERT INTO main.plans SELECT id, data FROM new.plans");
  for (const std::string table : {"rollouts", "rollout_checks", "clusters"}) {
    to->exec("INSERT INTO main." + table + " SELECT * FROM new." + table);
  }
  to->exec(
      "INSERT INTO main.records SELECT sequence, at_ms, rollout, data FROM new.records;"
      "INSERT INTO main.tokens VALUES ('used', 0, 1000, 5), ('unused', 0, 1000, NULL);"
      "UPDATE main.counters SET value = 7; DETACH new");
}

TEST(SchemaTest, OneOpensWhole) {
  const testing::TempFolder temp;
  rollout::Rollout rollout = testing::SampleRollout("aaaa0001");
  {
    const auto made = OpenStore(temp.File("new"));
    ASSERT_TRUE(made.ok()) << made.status();
    ASSERT_TRUE((*made)->SavePlan(*rollout.plan).ok());
    ASSERT_TRUE((*made)->Commit(&rollout, Time(), {testing::SampleRecord("a")}, nullptr).ok());
    ASSERT_TRUE((*made)->SavePlan(testing::SamplePlan("unstarted", "logs")).ok());
    ASSERT_TRUE((*made)->AppendRecord(Time(), testing::SampleRecord("fleet")).ok());
    ASSERT_TRUE((*made)->PutCluster({"logs", "name: logs", Time()}).ok());
  }
  const std::string folder = temp.File("old");
  std::filesystem::create_directory(folder);
  {
    SQLite::Database old(folder + "/drover.db", SQLite::OPEN_READWRITE | SQLite::OPEN_CREATE);
    old.exec(kTables);
    old.exec(kSchemaOne);
    Copy(&old, temp.File("new") + "/drover.db");
  }

  const auto store = OpenStore(folder);
  ASSERT_TRUE(store.ok()) << store.status();
  const auto loaded = (*store)->LoadRollout(rollout.id);
  ASSERT_TRUE(loaded.ok()) << loaded.status();
  EXPECT_TRUE(testing::Same(*loaded, rollout));
  EXPECT_EQ((*store)->ListRecords(rollout.id, 0, 10)->size(), 1U);
  EXPECT_EQ((*store)->ListRecords(RolloutId(), 0, 10)->size(), 2U);
  EXPECT_TRUE((*store)->GetCluster("logs").ok());
  EXPECT_EQ((*store)->Epochs()->last, 7U);

  // The age of an unstarted plan counts from the migration.
  for (const int hours : {-1, 1}) {
    const Time cutoff = SystemClock().Now() + std::chrono::hours(hours);
    const auto old =
        (*store)->FindEntries({.kind = EntryKind::kUnstartedPlan, .older_than = cutoff});
    EXPECT_EQ(old.value().size(), hours < 0 ? 0U : 1U);
  }

  campaign::Campaign campaign;
  campaign.id = "cccc0001";
  EXPECT_TRUE((*store)->CommitCampaign(&campaign, Time(), {}, nullptr).ok());
  EXPECT_TRUE((*store)->LoadCampaign("cccc0001").ok());
  EXPECT_TRUE((*store)->PutOperator({"alice", "admin", "0a", Time(), Time(), "root"}).ok());
  EXPECT_EQ((*store)->ListOperators()->size(), 1U);

  const auto enroll = [&](const std::string& token, const std::string& name) {
    HostRecord host;
    host.id = HostId(name);
    host.name = name;
    return (*store)->Enroll(token, Time(), host).code();
  };
  EXPECT_EQ(enroll("used", "h1"), StatusCode::kUnauthenticated);
  EXPECT_EQ(enroll("unused", "h1"), StatusCode::kOk);
  EXPECT_EQ(enroll("unused", "h2"), StatusCode::kUnauthenticated);
}

}  // namespace
}  // namespace drover::store
