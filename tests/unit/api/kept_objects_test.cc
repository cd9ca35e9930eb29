// What a rollback keeps besides documents: plugins' objects, settings, terms and rollovers.
#include <absl/strings/escaping.h>

#include "controller/model/plugin_objects.h"
#include "tests/unit/api/fake_rollback.h"

namespace drover::jobs {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

constexpr char kUsersIndex[] = ".opendistro_security", kJobsIndex[] = ".opendistro-ism-config";

void PutSecurity(FakeData* data, const std::string& kind, json objects) {
  objects["_meta"]["type"] = kind;
  data->indexes[kUsersIndex].Write(kind, {{kind, absl::Base64Escape(objects.dump())}});
}

void PutJob(FakeData* data, const std::string& index, const std::string& policy) {
  const std::string uuid = data->indexes[index].uuid;
  data->indexes[kJobsIndex].Write(
      uuid, {{"managed_index", {{"index", index}, {"index_uuid", uuid}, {"policy_id", policy}}}});
}

json SavedSearch(const char* title, const char* migration = "7.9.3") {
  return {{"type", "search"},
          {"search", {{"title", title}}},
          {"migrationVersion", {{"search", migration}}}};
}

FakeData BackupWithObjects() {
  FakeData data;
  data.Create("logs").Write("a", {{"n", 1}});
  for (const char* name : {kUsersIndex, kJobsIndex, ".kibana_1"}) data.Create(name);
  PutSecurity(&data, "internalusers",
              {{"admin", {{"hash", "$2y$first"}}}, {"leaver", {{"hash", "$2y$gone"}}}});
  PutSecurity(&data, "roles", {{"analyst", {{"index_patterns", {"*"}}}}});
  data.indexes[kJobsIndex].Write("keep", {{"policy", {{"min_index_age", "1d"}}}});
  PutJob(&data, "logs", "keep");
  data.indexes[".kibana_1"].aliases[".kibana"] = json::object();
  data.indexes[".kibana_1"].Write("search:old", SavedSearch("old"));
  data.settings = {{"action.auto_create_index", "true"}, {"search.max_buckets", "7"}};
  return data;
}

FakeData AfterOwner() {
  FakeData data = BackupWithObjects();
  PutSecurity(&data, "internalusers",
              {{"admin", {{"hash", "$2y$second"}}}, {"app", {{"hash", "$2y$new"}}}});
  data.indexes[kJobsIndex].Write("keep", {{"policy", {{"min_index_age", "90d"}}}});
  data.indexes[".kibana_1"].Delete("search:old");
  data.indexes[".kibana_1"].Write("search:new", SavedSearch("new"));
  data.settings = {{"action.auto_create_index", "false"}};
  data.objects["/_snapshot/monthly"] = {{"type", "fs"}, {"settings", {{"location", "/m"}}}};
  return data;
}

TEST(KeptObjectsTest, KeepsAndCountsThem) {
  Rollback rollback(AfterOwner(), BackupWithObjects());
  EXPECT_THAT(rollback.Run(), IsEmpty());
  EXPECT_EQ(Contents(rollback.live->data), Contents(rollback.newer));
  EXPECT_EQ(rollback.live->data.settings, rollback.newer.settings);
  EXPECT_THAT(rollout::DescribeCounts(rollback.copy.objects),
              ElementsAre("3 users", "1 policy", "2 saved objects"));
}

void ExpectAsInTheBackup(const std::string& name, const json& settings) {
  FakeData backup = BackupWithObjects();
  backup.Create(name).Write("before", {{"n", 1}});
  backup.indexes[name].settings = settings;
  FakeData newer = backup;
  newer.indexes[name].Write("since", {{"n", 2}});
  Rollback rollback(newer, backup);
  EXPECT_THAT(rollback.Run(), IsEmpty());
  EXPECT_EQ(Contents(rollback.live->data), Contents(backup));
}

TEST(KeptObjectsTest, ARollupsTargetStaysAsInTheBackup) {
  ExpectAsInTheBackup("hourly", {{"index.plugins.rollup_index", "true"}});
}

TEST(KeptObjectsTest, WhatPluginsWriteStaysAsInTheBackup) {
  ExpectAsInTheBackup(".opendistro-alerting-alerts", json::object());
}

TEST(KeptObjectsTest, TheMarkOfTheTemporaryNodesBootstrapIsNoSettingOfTheOwner) {
  Rollback rollback(AfterOwner(), BackupWithObjects());
  rollback.hosts.nodes["1"]->data.settings["cluster.metadata.unsafe-bootstrap"] = "true";
  EXPECT_THAT(rollback.Run(), IsEmpty());
  EXPECT_EQ(rollback.live->data.settings, rollback.newer.settings);
}

TEST(KeptObjectsTest, AReadOnlyClusterIsCopiedAndStaysSo) {
  FakeData newer = AfterOwner();
  newer.settings["cluster.blocks.read_only"] = "true";
  Rollback rollback(newer, BackupWithObjects());
  for (int attempt = 0; attempt < 2; ++attempt) {
    EXPECT_THAT(rollback.Run(), IsEmpty());
    EXPECT_EQ(rollback.live->data.settings, newer.settings);
    rollback.hosts.nodes["1"] = std::make_unique<FakeOpenSearch>(newer);
  }
}

TEST(KeptObjectsTest, AFailedRequestLeavesAllOrALossWithoutAHash) {
  for (int number = 0; !HasFailure(); ++number) {
    Rollback rollback(AfterOwner(), BackupWithObjects());
    rollback.Fail(number, 500, /*for_good=*/true);
    const std::vector<std::string> said = rollback.Run();
    if (rollback.failed.empty()) break;
    SCOPED_TRACE(rollback.failed);
    const FakeData& now = rollback.live->data;
    EXPECT_TRUE(!said.empty() || (Contents(now) == Contents(rollback.newer) &&
                                  now.settings == rollback.newer.settings));
    EXPECT_THAT(said, testing::Each(Not(HasSubstr("$2y$"))));
  }
}

TEST(KeptObjectsTest, WhatTheOlderVersionCannotReadIsTakenBackAndNamed) {
  FakeData newer = AfterOwner();
  PutSecurity(&newer, "roles", {{"analyst", {{"newer", true}}}});
  newer.indexes[kJobsIndex].Write("late", {{"policy", {{"newer", true}}}});
  newer.indexes[".kibana_1"].Write("search:late", SavedSearch("late", "9.0.0"));
  PutSecurity(&newer, "allowlist", {{"config", {{"enabled", false}, {"requests", "newer"}}}});
  newer.settings["newer"] = "secret";
  Rollback rollback(newer, BackupWithObjects());
  EXPECT_THAT(rollback.Run(),
              ElementsAre("1 policy: the older version cannot read them",
                          "1 role: the older version cannot read them",
                          "1 saved object: the older Dashboards may not be able to read them",
                          "cluster setting newer: the older version has not accepted it"));
  EXPECT_EQ(Contents(rollback.live->data), Contents(AfterOwner()));
  EXPECT_EQ(rollback.live->data.settings, AfterOwner().settings);
}

TEST(KeptObjectsTest, AJobFollowsItsIndexAndARemovedOneStaysRemoved) {
  FakeData newer = BackupWithObjects();
  newer.indexes[kJobsIndex].Delete(newer.indexes["logs"].uuid);
  newer.Create("fresh").Write("x", {{"n", 1}});
  PutJob(&newer, "fresh", "keep");
  Rollback rollback(newer, BackupWithObjects());
  EXPECT_THAT(rollback.Run(), IsEmpty());
  FakeData& now = rollback.live->data;
  const std::string uuid = now.indexes["fresh"].uuid;
  ASSERT_NE(uuid, newer.indexes["fresh"].uuid);
  EXPECT_THAT(now.indexes[kJobsIndex].documents,
              ElementsAre(testing::Key(uuid), testing::Key("keep")));
  EXPECT_EQ(now.indexes[kJobsIndex].documents[uuid].source["managed_index"]["index_uuid"], uuid);
}

TEST(KeptObjectsTest, AJobThatTheTemporaryNodeHasDisabledRunsAgainUnlessItHasEnded) {
  for (const auto& [state, runs] :
       std::vector<std::pair<json, bool>>{{{{"retry_info", {{"failed", false}}}}, true},
                                          {{{"policy_completed", true}}, false},
                                          {{{"action", {{"failed", true}}}}, false}}) {
    FakeData newer = BackupWithObjects();
    const std::string uuid = newer.indexes["logs"].uuid;
    json job = newer.indexes[kJobsIndex].documents[uuid].source, progress = state;
    job["managed_index"].update(
        {{"enabled", false}, {"enabled_time", nullptr}, {"last_updated_time", 7}});
    progress["index_uuid"] = uuid;
    newer.indexes[kJobsIndex].Write(uuid, job);
    newer.indexes[kJobsIndex].Write(uuid + "#metadata", {{"managed_index_metadata", progress}});
    Rollback rollback(newer, BackupWithObjects());
    EXPECT_THAT(rollback.Run(), IsEmpty());
    job = rollback.live->data.indexes[kJobsIndex].documents[uuid].source["managed_index"];
    EXPECT_EQ(job["enabled"], runs) << state;
    EXPECT_EQ(job["enabled_time"], runs ? json(7) : json()) << state;
  }
}

TEST(KeptObjectsTest, AMergeLeavesWhatWasChangedSinceTheRollback) {
  Rollback rollback(AfterOwner(), BackupWithObjects());
  rollback.Open();
  FakeData& now = rollback.live->data;
  PutSecurity(&now, "internalusers", {{"admin", {{"hash", "$2y$third"}}}});
  const json users = Contents(now)[kUsersIndex];
  EXPECT_THAT(rollback.Run(/*merges=*/true),
              testing::Contains("2 users: they were changed since the rollback too"));
  EXPECT_EQ(Contents(now)[kUsersIndex], users);
  EXPECT_EQ(Contents(now)[kJobsIndex], Contents(rollback.newer)[kJobsIndex]);
}

TEST(KeptObjectsTest, NoCopyGetsATermThatAClientMayHold) {
  FakeData newer = SampleBackup();
  newer.Create("fresh");
  for (const char* name : {"books", "fresh"}) {
    newer.indexes[name].term = 4;
    newer.indexes[name].Write("lease", {{"holder", 1}});
  }
  Rollback rollback(newer);
  EXPECT_THAT(rollback.Run(), IsEmpty());
  for (const char* name : {"books", "fresh"})
    EXPECT_GT(rollback.live->data.indexes[name].documents["lease"].term, 4) << name;
}

TEST(KeptObjectsTest, NoIndexGetsASettingsVersionThatASnapshotMayHave) {
  FakeData newer = SampleBackup();
  newer.indexes["quiet"].revision = 5;
  Rollback rollback(newer);
  EXPECT_THAT(rollback.Run(), IsEmpty());
  for (const auto& [name, index] : newer.indexes)
    EXPECT_GT(rollback.live->data.indexes[name].revision, index.revision) << name;
  EXPECT_EQ(Contents(rollback.live->data), Contents(newer));
}

TEST(KeptObjectsTest, AnIndexThatWasRolledOverHasTheRecordOfIt) {
  FakeData backup;
  backup.Create("logs-1").aliases["logs"] = {{"is_write_index", true}};
  FakeOpenSearch cluster(backup);
  ASSERT_EQ(cluster.Send({"POST", "/logs/_rollover/logs-2", ""})->status, 200);
  Rollback rollback(cluster.data, backup);
  EXPECT_THAT(rollback.Run(), IsEmpty());
  EXPECT_EQ(Contents(rollback.live->data), Contents(cluster.data));
  EXPECT_TRUE(rollback.live->data.indexes["logs-1"].rollovers.contains("logs"));
}

}  // namespace
}  // namespace drover::jobs
