#include "controller/rollout/planning/gates.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controller/rollout/planning/shard_copies.h"
#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using testing::HealthyWorld;

TEST(MayStopTest, OneHealthyMemberMay) {
  EXPECT_TRUE(MayStop(HealthyWorld().cluster, {"id-2"}).holds);
}

// A node that has just come back recovers its primaries: nobody else has that data.
TEST(MayStopTest, TheOnlyCopyThatIsBeingRecoveredMayNot) {
  World world = HealthyWorld();
  for (ShardView& shard : world.cluster.shards) {
    if (shard.shard != 0) continue;
    shard.state = shard.primary ? ShardState::kInitializing : ShardState::kUnassigned;
    if (!shard.primary) shard.node_id.clear();
  }
  EXPECT_FALSE(MayStop(world.cluster, {"id-1"}, {}).holds);
  EXPECT_FALSE(MayStop(world.cluster, {"id-3"}, {}).holds);
}

TEST(MayStopTest, LastStartedCopyMayNot) {
  World world = HealthyWorld();
  world.cluster.shards[1].state = ShardState::kUnassigned;  // replica of shard 0, was on id-2
  world.cluster.shards[1].node_id.clear();
  const GateVerdict verdict = MayStop(world.cluster, {"id-1"});
  EXPECT_FALSE(verdict.holds);
  EXPECT_THAT(verdict.reasons, ElementsAre(HasSubstr("shard 0 of logs has no started copy")));
}

TEST(MayStopTest, AnInitializingCopyDoesNotCountAsStarted) {
  World world = HealthyWorld();
  world.cluster.shards[1].state = ShardState::kInitializing;
  EXPECT_FALSE(MayStop(world.cluster, {"id-1"}).holds);
}

TEST(MayStopTest, CopyThatOwesARecoveryHolds) {
  World world = HealthyWorld();
  ShardView extra = world.cluster.shards[1];
  extra.node_id = "id-3";
  extra.state = ShardState::kInitializing;
  world.cluster.shards.push_back(extra);
  EXPECT_THAT(MayStop(world.cluster, {"id-1"}).reasons,
              ElementsAre(HasSubstr("not recovered yet")));
}

TEST(MayStopTest, AShardElsewhereDoesNotMatter) {
  World world = HealthyWorld();
  world.cluster.shards[3].state = ShardState::kInitializing;  // shard 1 lives on id-2 and id-3
  EXPECT_TRUE(MayStop(world.cluster, {"id-1"}).holds);
}

TEST(MayStopTest, TwoVotersOfThreeMayNot) {
  World world = HealthyWorld();
  world.cluster.shards.clear();
  const GateVerdict verdict = MayStop(world.cluster, {"id-1", "id-2"});
  EXPECT_FALSE(verdict.holds);
  EXPECT_THAT(verdict.reasons.front(), HasSubstr("1 of 3 voters"));
}

TEST(MayStopTest, NoSecondVoterWhileOneIsGone) {
  World world = HealthyWorld();
  world.cluster.shards.clear();
  world.cluster.nodes.erase(world.cluster.nodes.begin() + 2);
  EXPECT_FALSE(MayStop(world.cluster, {"id-2"}).holds);
}

TEST(MayStopTest, LastNodeOfARoleMayNot) {
  World world = HealthyWorld();
  world.cluster.shards.clear();
  world.cluster.last_committed_config = {"id-1"};
  for (NodeView& node : world.cluster.nodes) node.roles = {"data"};
  world.cluster.nodes[0].roles = {"cluster_manager"};
  const GateVerdict verdict = MayStop(world.cluster, {"id-2", "id-3"});
  EXPECT_THAT(verdict.reasons, ElementsAre(HasSubstr("role data")));
}

TEST(MayStopTest, IndexWithoutReplicasWasAcceptedInThePlan) {
  World world = HealthyWorld();
  world.cluster.indices[0].replicas = 0;
  std::erase_if(world.cluster.shards, [](const ShardView& s) { return !s.primary; });
  EXPECT_TRUE(MayStop(world.cluster, {"id-1"}).holds);
}

// Born after the plan, which excuses only what it knew.
World WithAHomelessReplica() {
  World world = HealthyWorld();
  world.cluster.health.status = "yellow";
  for (const char* name : {"os-2", "os-3"}) testing::Node(world, name).roles = {"cluster_manager"};
  world.cluster.shards = {testing::CopyOf("audit", true, "id-1"), testing::CopyOf("audit", false)};
  return world;
}

TEST(MayStopTest, AReplicaThatNoNodeCouldTakeHoldsNobodyUp) {
  const World world = WithAHomelessReplica();
  EXPECT_TRUE(MayStop(world.cluster, {"id-2"}).holds);
  EXPECT_TRUE(MayStop(world.cluster, {"id-1"}).holds) << "P16 judges its primary";
}

TEST(HasRecoveredTest, YellowForWantOfAnotherDataNodeHas) {
  const World world = WithAHomelessReplica();
  EXPECT_THAT(HasRecovered(world.cluster).explained, ElementsAre(HasSubstr("every eligible node")));
  NodeView away;
  away.roles = {"data"};
  EXPECT_FALSE(HasRecovered(world.cluster, {}, {away}).holds);
}

// A zone has no node yet: forced awareness keeps the third copy away, and the cluster says so.
World WithAZoneToCome() {
  World world = HealthyWorld();
  world.cluster.health.status = "yellow";
  world.cluster.indices[0].replicas = 2;
  world.cluster.shards = {testing::CopyOf("logs", true, "id-1"),
                          testing::CopyOf("logs", false, "id-3"), testing::CopyOf("logs", false)};
  world.cluster.shards.back().no_home = "too many copies in zone a";
  return world;
}

TEST(HasRecoveredTest, WhatTheClusterSaysIsTheReason) {
  World world = WithAZoneToCome();
  EXPECT_THAT(HasRecovered(world.cluster).explained,
              ElementsAre(HasSubstr("shard 0 of logs has an unassigned copy: too many copies")));
  EXPECT_TRUE(MayStop(world.cluster, {"id-1"}).holds);
  world.cluster.shards.back().no_home.clear();
  EXPECT_FALSE(HasRecovered(world.cluster).holds);
  EXPECT_FALSE(MayStop(world.cluster, {"id-1"}).holds);
}

TEST(HasRecoveredTest, NothingIsGuessedWhileANodeIsAwayThatCouldTakeIt) {
  const World world = WithAZoneToCome();
  NodeView away;
  away.roles = {"warm"};
  EXPECT_FALSE(HasRecovered(world.cluster, {}, {away}).holds);
  away.roles = {"cluster_manager"};
  EXPECT_TRUE(HasRecovered(world.cluster, {}, {away}).holds);
  away.roles.clear();
  EXPECT_FALSE(HasRecovered(world.cluster, {}, {away}).holds) << "nobody has seen what it is";
}

TEST(HasRecoveredTest, OneSentenceForThousandsOfShards) {
  World world = WithAZoneToCome();
  const std::vector<ShardView> copies = world.cluster.shards;
  for (int shard = 1; shard < 1000; ++shard) {
    for (ShardView copy : copies) {
      copy.shard = shard;
      world.cluster.shards.push_back(copy);
    }
  }
  EXPECT_THAT(HasRecovered(world.cluster).explained,
              ElementsAre(HasSubstr("shard 0 of logs and 999 more have an unassigned copy")));
}

// P16 judges that copy, but only while there can be no other for good.
TEST(MayStopTest, TheOnlyCopyStaysIfAnotherCanFollow) {
  World world = WithAZoneToCome();
  world.cluster.shards.erase(world.cluster.shards.begin() + 1);
  EXPECT_TRUE(MayStop(world.cluster, {"id-1"}).holds);
  world.cluster.shards.back().home_after_upgrade = true;
  EXPECT_FALSE(MayStop(world.cluster, {"id-1"}).holds);
}

TEST(MayStopTest, ANewIndexHoldsUpOnlyTheNodeOfItsPrimary) {
  World world = HealthyWorld();
  ShardView primary = testing::CopyOf("new", true, "id-2");
  primary.state = ShardState::kInitializing;
  primary.unassigned_reason = "INDEX_CREATED";
  world.cluster.shards.push_back(primary);
  world.cluster.shards.push_back(testing::CopyOf("new", false));
  EXPECT_TRUE(MayStop(world.cluster, {"id-3"}).holds);
  EXPECT_FALSE(MayStop(world.cluster, {"id-2"}).holds);
  EXPECT_TRUE(RedIndexes(world.cluster).empty());
}

ShardView SearchCopyOf(const std::string& index, const std::string& node_id = "") {
  ShardView copy = testing::CopyOf(index, false, node_id);
  copy.search_only = true;
  return copy;
}

TEST(MayStopTest, ASearchReplicaKeepsNoDataSafe) {
  World world = HealthyWorld();
  world.cluster.last_committed_config = {"id-3"};
  world.cluster.shards = {testing::CopyOf("logs", true, "id-1"),
                          testing::CopyOf("logs", false, "id-2"), SearchCopyOf("logs", "id-3")};
  for (const char* name : {"os-1", "os-2"}) testing::Node(world, name).roles = {"data"};
  EXPECT_THAT(MayStop(world.cluster, {"id-1", "id-2"}).reasons,
              Contains(HasSubstr("shard 0 of logs has no started copy elsewhere")));
}

TEST(MayStopTest, ASearchReplicaThatIsMissingIsNoCopyThatIsOwed) {
  World world = HealthyWorld();
  world.cluster.shards.push_back(SearchCopyOf("logs"));
  EXPECT_TRUE(MayStop(world.cluster, {"id-1"}).holds);
}

// Its data is in the remote store alone.
TEST(MayStopTest, ASearchOnlyIndexHoldsNobodyUp) {
  World world = HealthyWorld();
  world.cluster.shards = {SearchCopyOf("cold", "id-2")};
  EXPECT_TRUE(MayStop(world.cluster, {"id-2"}).holds);
  world.cluster.shards = {SearchCopyOf("cold")};
  EXPECT_TRUE(MayStop(world.cluster, {"id-2"}).holds);
}

TEST(HasRecoveredTest, ASearchReplicaIsAwaitedByItsOwnName) {
  World world = HealthyWorld();
  world.cluster.health.status = "yellow";
  world.cluster.shards.push_back(SearchCopyOf("logs"));
  EXPECT_THAT(HasRecovered(world.cluster).reasons,
              ElementsAre("shard 0 of logs has an unassigned search replica"));
  world.cluster.shards.back().no_home = "no search node";
  EXPECT_THAT(HasRecovered(world.cluster).explained,
              ElementsAre("shard 0 of logs has an unassigned search replica: no search node"));
}

World YellowMidRoll() {
  World world = HealthyWorld();
  world.cluster.health.status = "yellow";
  world.cluster.health.unassigned = 1;
  testing::Node(world, "os-1").version = testing::kNew;
  ShardView& replica = world.cluster.shards[1];  // of shard 0, whose primary is on os-1
  replica.state = ShardState::kUnassigned;
  replica.node_id.clear();
  return world;
}

TEST(HasRecoveredTest, GreenHas) { EXPECT_TRUE(HasRecovered(HealthyWorld().cluster).holds); }

TEST(HasRecoveredTest, YellowExplainedByTheVersionRuleHas) {
  EXPECT_TRUE(HasRecovered(YellowMidRoll().cluster).holds);
}

TEST(HasRecoveredTest, YellowWithAHomeForTheReplicaHasNot) {
  World world = YellowMidRoll();
  testing::Node(world, "os-3").version = testing::kNew;
  EXPECT_THAT(HasRecovered(world.cluster).reasons,
              ElementsAre(HasSubstr("shard 0 of logs has an unassigned copy")));
}

TEST(HasRecoveredTest, MovingShardsAndRedHaveNot) {
  World world = YellowMidRoll();
  world.cluster.health.initializing = 1;
  EXPECT_FALSE(HasRecovered(world.cluster).holds);
  world = YellowMidRoll();
  world.cluster.health.status = "red";
  EXPECT_FALSE(HasRecovered(world.cluster).holds);
}

}  // namespace
}  // namespace drover::rollout
