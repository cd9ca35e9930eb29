#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout {
namespace {

using testing::ExpectBlocks;
using testing::ExpectWarns;
using ::testing::HasSubstr;
using testing::HealthyWorld;
using testing::RunOne;

TEST(P2Test, RedAndYellow) {
  World world = HealthyWorld();
  world.cluster.health.status = "red";
  ExpectBlocks(RunOne("P2", world), "red");
  world.cluster.health.status = "yellow";
  ExpectBlocks(RunOne("P2", world), "yellow");
}

TEST(P2Test, AReplicaWithoutRetriesIsNamedWithItsCause) {
  World world = HealthyWorld();
  world.cluster.health.status = "yellow";
  world.cluster.health.unassigned = 1;
  ShardView& copy = world.cluster.shards.emplace_back(testing::CopyOf("logs", false));
  copy.retries_exhausted = true;
  copy.explanation = "stop.txt is missing";
  const CheckResult result = RunOne("P2", world);
  ExpectBlocks(result, "a replica of logs has used up its retries: stop.txt is missing");
  EXPECT_THAT(result.remedy, HasSubstr("retry_failed=true"));
}

// The cluster's own reason is what is said, and nobody has to waive anything.
TEST(P2Test, YellowForWantOfAPlaceWarns) {
  World world = HealthyWorld();
  world.cluster.health.status = "yellow";
  world.cluster.health.unassigned = 1;
  world.cluster.shards.push_back(testing::CopyOf("logs", false));
  ExpectBlocks(RunOne("P2", world), "yellow, 1 shards unassigned");
  world.cluster.shards.back().no_home = "there are too many copies of the shard in zone a";
  ExpectWarns(RunOne("P2", world), "too many copies of the shard in zone a");
}

TEST(P2Test, TheReplicasOfASingleNodeAreNoWarning) {
  World world = HealthyWorld();
  world.cluster.nodes.resize(1);
  world.cluster.health.status = "yellow";
  world.cluster.health.unassigned = 1;
  world.cluster.shards = {testing::CopyOf("logs", true, world.cluster.nodes[0].id),
                          testing::CopyOf("logs", false)};
  EXPECT_EQ(RunOne("P2", world).verdict, Verdict::kPass);
}

TEST(P2Test, ACopyThatRecoversIsWaitedForOrBegunAnew) {
  World world = HealthyWorld();
  world.cluster.health.status = "yellow";
  world.cluster.health.initializing = 1;
  world.cluster.shards.push_back(testing::CopyOf("logs", false, "id-2"));
  world.cluster.shards.back().state = ShardState::kInitializing;
  EXPECT_THAT(RunOne("P2", world).remedy,
              HasSubstr(R"({"cancel": {"index": "logs", "shard": 0, "node": "os-2"}})"));
  world.cluster.health.unassigned = 1;
  EXPECT_THAT(RunOne("P2", world).remedy, HasSubstr("_cluster/allocation/explain"));
}

}  // namespace
}  // namespace drover::rollout
