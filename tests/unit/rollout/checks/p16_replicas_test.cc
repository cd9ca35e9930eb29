#include <gtest/gtest.h>

#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout {
namespace {

using testing::ExpectBlocks;
using testing::ExpectPasses;
using testing::ExpectWarns;
using testing::HealthyWorld;
using testing::RunOne;

TEST(P16Test, NoReplicaBlocks) {
  World world = HealthyWorld();
  world.cluster.indices[0].replicas = 0;
  ExpectBlocks(RunOne("P16", world), "index logs has no replica");
}

TEST(P16Test, OneYesIsEnoughForTheDowntimeOfAClustersOnlyNode) {
  World world = HealthyWorld();
  world.cluster.nodes.resize(1);
  world.cluster.indices[0].replicas = 0;
  PlanRequest request = testing::UpgradeRequest();
  world.cluster.last_committed_config = world.cluster.last_accepted_config = {"id-1"};
  ClusterSpec spec = testing::HealthySpec();
  spec.members.resize(1);
  ExpectPasses(RunOne("P16", world, spec, request), "single node");
  ExpectBlocks(RunOne("P5", world, spec, request), "unavailable");
  request.accept_downtime = true;
  ExpectPasses(RunOne("P16", world, spec, request), "single node");
  ExpectPasses(RunOne("P5", world, spec, request), "unavailable");
}

TEST(P16Test, AmongSeveralNodesTheDowntimeOfTheManagerIsNotTheIndexes) {
  World world = HealthyWorld();
  world.cluster.indices[0].replicas = 0;
  PlanRequest request = testing::UpgradeRequest();
  request.accept_downtime = true;
  ExpectBlocks(RunOne("P16", world, testing::HealthySpec(), request), "logs");
}

TEST(P16Test, WhereEveryMemberStopsAReplicaChangesNothing) {
  World world = HealthyWorld();
  world.cluster.indices[0].replicas = 0;
  PlanRequest request = testing::UpgradeRequest();
  request.strategy = Strategy::kFull;
  ExpectPasses(RunOne("P16", world, testing::HealthySpec(), request), "full-cluster restart");
}

// As an index of searchable snapshots on the only warm node.
TEST(P16Test, AReplicaThatNoNodeCouldTakeIsNone) {
  World world = HealthyWorld();
  world.cluster.shards = {testing::CopyOf("logs", true, "id-1"), testing::CopyOf("logs", false)};
  ExpectPasses(RunOne("P16", world), "");
  world.cluster.shards.back().no_home = "routing pools are incompatible";
  const CheckResult result = RunOne("P16", world);
  ExpectBlocks(result, "index logs has only one copy, because its replica cannot be allocated");
  EXPECT_EQ(result.remedy.find("number_of_replicas"), std::string::npos) << result.remedy;
}

TEST(P16Test, TheSearchesOfASearchOnlyIndexAreAMatterOfTheirOwn) {
  World world = HealthyWorld();
  ShardView copy = testing::CopyOf("logs", false, "id-1");
  copy.search_only = true;
  world.cluster.shards = {copy};
  world.cluster.indices[0].replicas = 0;
  ExpectWarns(RunOne("P16", world), "index logs is search-only with one search replica");
  world.cluster.shards.push_back(copy);
  ExpectPasses(RunOne("P16", world), "");
}

}  // namespace
}  // namespace drover::rollout
