// What a repair says about the error with which a node has exited.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controller/rollout/repair/advice.h"
#include "tests/unit/rollout/repair_fixture.h"

namespace drover::rollout::testing {
namespace {

using ::testing::HasSubstr;

TEST_F(RepairTest, APathIsNamedAsTheHostHasIt) {
  const auto advice = [this](std::vector<PathFault> faults) {
    Service("h1").path_faults = std::move(faults);
    return AdviceForExit(Nodes().front(), LastRun(Nodes().front())).value_or(Advice());
  };
  PathFault fault{PathFault::Kind::kUnreadable,
                  "/config/opensearch.yml",
                  "/srv/my indexer.yml",
                  "/srv/my indexer.yml:/config/opensearch.yml",
                  0,
                  0600,
                  "1000"};
  EXPECT_THAT(advice({fault}).text,
              HasSubstr("may not read /srv/my indexer.yml (owner 0, mode 600)"));
  EXPECT_THAT(advice({fault}).command, ::testing::EndsWith(" 1000 /config/opensearch.yml"));
  EXPECT_THAT(advice({fault}).command, ::testing::Not(HasSubstr(" -R ")));
  fault.kind = PathFault::Kind::kEmptyDirectory;
  EXPECT_EQ(advice({fault, {fault.kind, "/config/ca.pem", "/srv/ca.pem"}}).command,
            "rmdir '/srv/my indexer.yml' /srv/ca.pem");
  EXPECT_EQ(advice({}), Advice());
}

TEST_F(RepairTest, DoesNotCallDataDamagedThatAnOlderImageCouldNotRead) {
  Break({"h1"}, kOld);
  facts_["h1"]->exit_code = 1;
  facts_["h1"]->log = {"CorruptIndexException: checksum status indeterminate"};
  EXPECT_TRUE(AdviceForLastRun(Nodes().front()).value_or(Advice()).data_is_unusable);
  Service("h1").container->image = WithTag(kImage, "2.11.0");
  EXPECT_THAT(Nodes().front().Summary(), HasSubstr("on its earlier image"));
  EXPECT_THAT(AdviceForLastRun(Nodes().front()).value_or(Advice()).text,
              HasSubstr("2.11.0 cannot open data that 2.17.1 has written"));
}

TEST_F(RepairTest, AMountPointWithoutItsDiskIsNotGivenToTheNode) {
  Break({"h1"}, kOld);
  Service("h1").path_faults = {
      {PathFault::Kind::kUnwritable, "/data", "/mnt/data", "/mnt/data:/data", 0, 0755, "1000"}};
  EXPECT_THAT(AdviceForLastRun(Nodes().front()).value_or(Advice()).command, HasSubstr("chown"));
  facts_["h1"]->has_data = false;
  EXPECT_FALSE(AdviceForLastRun(Nodes().front()));
  EXPECT_THAT(DataObstacle(Nodes().front()).value_or(Advice()).text, HasSubstr("disk is mounted"));
}

TEST_F(RepairTest, OtherServicesAreStartedWithoutTheVariablesOfALauncher) {
  Break({"h1"}, kOld);
  const auto add = [this](const std::string& name, bool has_container) -> ServiceView& {
    ServiceView& service = Project(world_, "h1").services.emplace_back();
    service.name = name;
    service.compose = {"docker", "compose"};
    if (has_container) service.container.emplace().name = "p-" + name + "-1";
    return service;
  };
  add("app", true).depends_on = {{"cache", "service_started"}};
  add("cache", false);
  add("worker", false).unset_variables = {"SALT"};
  EXPECT_THAT(
      AdviceAfterRepair(Nodes(), world_, kOld),
      ::testing::ElementsAre(
          Advice{"Drover starts only the nodes. To start cache and app:",
                 "docker compose up -d --no-deps cache && docker start p-app-1"},
          Advice{"Afterwards, start worker in your usual way, because no file sets SALT."}));
}

TEST_F(RepairTest, TheServicesOfAProfileAreNamedAfterComposeDown) {
  Break({"h1"}, kOld);
  Service("h1").container.reset();
  Project(world_, "h1").inactive_services = {"dashboards"};
  const std::vector<Advice> advice = AdviceAfterRepair(Nodes(), world_, kOld);
  ASSERT_EQ(advice.size(), 1U);
  EXPECT_THAT(advice.front().text, HasSubstr("start those that you use: dashboards"));
}

TEST_F(RepairTest, NamesTheUnknownSettingAndNotTheSuggestedOne) {
  facts_["h1"]->locations = {
      {"cluster.name", "a.yml:1"}, {"cluster.nmae", "a.yml:2"}, {"cluster", "a.yml:3"}};
  const TrialRun run{
      .log = {"SettingsException: unknown setting [cluster.nmae] did you mean [cluster.name]?"}};
  EXPECT_EQ(AdviceForExit(Nodes().front(), run), Advice{"cluster.nmae is set in a.yml:2."});
}

TEST_F(RepairTest, APasswordOrAMemoryLockIsNamedWithItsPlace) {
  Break({"h1"}, kOld);
  NodeFacts& facts = *facts_["h1"];
  facts.locations = {{"OPENSEARCH_INITIAL_ADMIN_PASSWORD", "c.yml:8"},
                     {"bootstrap.memory_lock", "c.yml:9"}};
  facts.env_file = "/srv/.env";
  const auto advice = [&](const std::string& line) {
    // The next start of the restart loop has begun.
    facts.log = {line, "Detected OpenSearch Security Version: 2.19.4.0"};
    return AdviceForExit(Nodes()[0], LastRun(Nodes()[0])).value_or(Advice()).text;
  };
  EXPECT_THAT(advice("Password *** failed validation: \"Password is too short\""),
              HasSubstr("is too weak. Put a strong value in c.yml:8"));
  facts.password_variable = "PASSWORD";
  EXPECT_THAT(advice("No custom admin password found. Please provide a password"),
              HasSubstr("is empty. Put a strong value for PASSWORD in /srv/.env"));
  EXPECT_THAT(
      advice("[1]: memory locking requested for opensearch process but memory is not locked"),
      HasSubstr("bootstrap.memory_lock is set in c.yml:9, but the memlock limit"));
}

}  // namespace
}  // namespace drover::rollout::testing
