// Rollouts of a cluster that has a red index or a disk block before they begin.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controller/rollout/planning/gates.h"
#include "controller/rollout/planning/shard_copies.h"
#include "tests/unit/rollout/undo_runs.h"

namespace drover::rollout {
namespace {

using ::testing::Contains;
using ::testing::ContainsRegex;
using testing::Harness;
using ::testing::HasSubstr;

World WithRed(const std::string& name, World world = testing::HealthyWorld()) {
  IndexView index = world.cluster.indices.front();
  index.name = index.uuid = name;
  world.cluster.indices.push_back(index);
  world.cluster.health.status = "red";
  world.cluster.shards.push_back(testing::CopyOf(name, false));
  world.cluster.shards.push_back(testing::CopyOf(name, true));
  world.cluster.shards.back().no_home = "the translog is corrupted";
  return world;
}

PlanRequest PlainRestart() {
  PlanRequest request = testing::UpgradeRequest();
  request.kind = Kind::kRestart;
  request.to_version.clear();
  request.waivers = {{"P2", "not needed", "alice"}};
  return request;
}

PlanRequest WaivingHealth(Strategy strategy) {
  PlanRequest request = testing::UpgradeRequest();
  request.strategy = strategy;
  request.waivers = {{"P2", "not needed", "alice"}};
  return request;
}

Plan PlanFor(const PlanRequest& request, const World& world = WithRed("old")) {
  return *MakePlan(PlanId("7f3c9a1e"), request, testing::HealthySpec(), world, {});
}

Harness RunOn(const Plan& plan, const World& world = WithRed("old")) {
  Harness h(plan, world);
  h.Ask(Request::kStart);
  h.Run();
  return h;
}

TEST(RedIndexTest, P2NamesTheIndexTheReasonAndTheChoices) {
  const CheckResult result = testing::RunOne("P2", WithRed("old"));
  testing::ExpectBlocks(result, "index old is red: the translog is corrupted");
  EXPECT_THAT(result.remedy, ContainsRegex("retry_failed.*restore.*DELETE old.*full --waive P2"));
}

TEST(RedIndexTest, ARestartNeedsAWaiverOnlyToGoWithoutItsSnapshot) {
  PlanRequest request = PlainRestart();
  request.waivers.clear();
  ClusterSpec spec = testing::HealthySpec();
  testing::ExpectBlocks(testing::RunOne("P2", WithRed("old"), spec, request), "is red");
  spec.snapshot = {};
  testing::ExpectWarns(testing::RunOne("P2", WithRed("old"), spec, request), "is red");
}

TEST(RedIndexTest, ARestartFinishesWithoutASnapshotOrAFlush) {
  const Harness h = RunOn(PlanFor(PlainRestart()));
  ASSERT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_FALSE(h.snapshot);
  EXPECT_EQ(h.flushes, 0);
  EXPECT_EQ(h.most_down, 1U);
  EXPECT_THAT(h.rollout().outcome, Contains(HasSubstr("still red: index old")));
  EXPECT_FALSE(h.rollout().summary.documents.has_value());
}

TEST(RedIndexTest, AnUpgradeNeedsAWaiverAndAVolumeBackupAndCanBeRolledBack) {
  EXPECT_FALSE(PlanFor(WaivingHealth(Strategy::kRolling)).Startable());
  PlanRequest request = WaivingHealth(Strategy::kFull);
  const Harness h = RunOn(PlanFor(request));
  ASSERT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  for (const auto& [name, node] : h.members) EXPECT_EQ(node.copied, testing::kOld) << name;
  EXPECT_THAT(h.rollout().outcome, Contains(HasSubstr("still red: index old")));
  request.waivers.clear();
  EXPECT_FALSE(PlanFor(request).Startable());

  const StatusOr<Plan> rollback = testing::UndoOf(h);
  ASSERT_TRUE(rollback.ok()) << rollback.status();
  Harness back = testing::Back(h, *rollback);
  back.Ask(Request::kStart);
  back.Run();
  EXPECT_EQ(back.rollout().phase, Phase::kRolledBack) << back.rollout().reason;
}

TEST(RedIndexTest, AMissingNodeARecoveryOrARedSecurityIndexCannotBeWaived) {
  World missing = WithRed("old"), recovering = missing;
  missing.cluster.nodes.pop_back();
  recovering.cluster.shards.back().state = ShardState::kInitializing;
  for (const World& world : {missing, recovering, WithRed(".opendistro_security")}) {
    for (const PlanRequest& request : {PlainRestart(), WaivingHealth(Strategy::kFull)}) {
      testing::ExpectBlocks(testing::RunOne("P2", world, testing::HealthySpec(), request),
                            "is red");
    }
  }
}

TEST(RedIndexTest, AnIndexThatTurnsRedAfterThePlanMakesItStale) {
  const Harness h = RunOn(PlanFor(PlainRestart()), WithRed("new", WithRed("old")));
  EXPECT_THAT(h.rollout().reason, HasSubstr("index new has turned red"));
  EXPECT_EQ(h.most_down, 0U);
}

// Guarantee 3.
TEST(RedIndexTest, TheGatesExemptOnlyShardsThatWereAndStillAreRed) {
  ClusterObservation cluster = WithRed("old").cluster;
  Allowances allowed;
  allowed.homeless = FindRedShards(cluster);
  const auto expect = [&](bool holds, const ClusterObservation& now,
                          const std::vector<NodeView>& missing) {
    EXPECT_EQ(MayStop(now, {"id-2"}, missing, allowed).holds, holds);
    EXPECT_EQ(HasRecovered(now, allowed.homeless, missing).holds, holds);
  };
  expect(true, cluster, {});
  expect(false, cluster, {NodeView()});
  expect(false, WithRed("new", WithRed("old")).cluster, {});
  cluster.shards.back() = testing::CopyOf("old", true, "id-2");
  cluster.health.status = "yellow";
  expect(false, cluster, {});
}

TEST(DiskBlockTest, P19NamesTheIndexTheDiskAndTheChoices) {
  World world = testing::HealthyWorld();
  world.cluster.indices[0].settings["index.blocks.read_only_allow_delete"] = "true";
  EXPECT_EQ(RunOn(PlanFor(PlainRestart(), world), world).rollout().phase, Phase::kSucceeded);
  world.cluster.nodes[0].disk_used_percent = 97;
  const std::string evidence = "block on logs; the disk of os-1 is 97% full";
  testing::ExpectBlocks(testing::RunOne("P19", world), evidence);
  world.cluster.nodes.resize(1);
  const CheckResult single = testing::RunOne("P19", world, testing::HealthySpec(), PlainRestart());
  testing::ExpectWarns(single, evidence);
  EXPECT_THAT(single.remedy, ContainsRegex("free disk space.*enlarge.*delete"));
}

}  // namespace
}  // namespace drover::rollout
