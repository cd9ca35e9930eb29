// Items about the hosts and the Compose files of a rollout.
#include <gmock/gmock.h>

#include "tests/unit/attention/attention_fixture.h"

namespace drover::attention {
namespace {

using ::testing::HasSubstr;

TEST_F(AttentionTest, ASilentHostIsNamedAlthoughARolloutExplainsItsNode) {
  state_.hosts = {
      {.name = "h3", .connected = true, .engine_error = "", .certificate_expires = Time::max()}};
  SetRollout("ROLLING");
  Check(std::chrono::seconds(5), "yellow", 2);
  EXPECT_EQ(Kinds(), "");
  state_.silent_hosts["h3"] = state_.now;
  ASSERT_EQ(Kinds(), "host_disconnected?");
  EXPECT_EQ(First().summary(), "the agent of h3 does not answer");
}

TEST_F(AttentionTest, ANodeWhoseLogSaysWhyItDoesNotJoinIsListedAfterAMinute) {
  SetRollout("ROLLING");
  const auto seen = Proto<pb::Cluster>(R"pb(
    health: "yellow"
    version: "2.17.1"
    nodes: "n1"
    nodes: "n2"
    members {
      member { name: "n3" host: "h3" project: "p" service: "s" }
      health { verdict: "starting" text: "runs, but has not joined yet" root_cause: "timed out" }
    })pb");
  logs_.sample = NextSample(logs_, seen, state_.now);
  EXPECT_EQ(Kinds(), "");
  state_.now += std::chrono::minutes(1);
  logs_.sample = NextSample(logs_, seen, state_.now);
  ASSERT_EQ(Kinds(), "cluster_node_unhealthy");
  EXPECT_THAT(First().reason(), HasSubstr("timed out"));
}

TEST_F(AttentionTest, AFileThatAnUpgradeHasLeftAheadIsListed) {
  logs_.files_ahead = {{logs_.spec.members.back(), "opensearch:2.17.1", "2.19.4"}};
  EXPECT_EQ(Kinds(), "") << "the owner has prepared an upgrade";
  logs_.tried_versions = {"2.19.4"};
  ASSERT_EQ(Kinds(), "cluster_file_upgrade");
  EXPECT_THAT(First().reason(), HasSubstr("would upgrade s on h3 to 2.19.4"));
  SetRollout("ROLLING");
  EXPECT_EQ(Kinds(), "");
}

TEST_F(AttentionTest, AnAliasIsListedOnlyWhileItRefusesWrites) {
  SetRollout(
      "SUCCEEDED",
      "ended_at {seconds: 990} problems {text: 'no write index' write_target: 'alias logs'}");
  EXPECT_EQ(Kinds(), "rollout_problem");
  logs_.writable_after = "r1";
  EXPECT_EQ(Kinds(), "");
}

TEST_F(AttentionTest, AFillingDiskNamesItsOldestBackup) {
  logs_.filling_disk = {"n1", 87, "95%",
                        Proto<pb::Leftover>("host: 'h1' project: 'p' service: 's' name: 'old'")};
  ASSERT_EQ(Kinds(), "cluster_disk_filling");
  EXPECT_EQ(First().command(), "drover leftovers remove h1/p/s old");
}

}  // namespace
}  // namespace drover::attention
