#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout {
namespace {

using testing::ExpectBlocks;
using testing::ExpectPasses;
using ::testing::HasSubstr;
using testing::HealthySpec;
using testing::HealthyWorld;
using ::testing::Not;
using testing::RunOne;
using testing::UpgradeRequest;

World WithSearchOnly() {
  World world = HealthyWorld();
  world.cluster.indices[0].settings["index.blocks.search_only"] = "true";
  return world;
}

TEST(P35Test, ASnapshotThatCannotBeIsNamedBeforehandWithTheWayOut) {
  ExpectPasses(RunOne("P35", HealthyWorld()), "no index is search-only");
  const CheckResult result = RunOne("P35", WithSearchOnly());
  ExpectBlocks(result, "index logs is search-only and cannot be included in a snapshot");
  EXPECT_THAT(result.remedy, HasSubstr(R"(POST /logs/_scale {"search_only":false})"));
  EXPECT_THAT(result.remedy, HasSubstr("--own-backup"));
}

// The cluster would refuse the call.
TEST(P35Test, TheWayOutIsSaidOnlyWhereItWorks) {
  World closed = WithSearchOnly();
  closed.cluster.indices[0].open = false;
  World blocked = WithSearchOnly();
  blocked.cluster.indices[0].settings["index.blocks.read_only"] = "true";
  for (const World& world : {closed, blocked}) {
    EXPECT_THAT(RunOne("P35", world).remedy, Not(HasSubstr("_scale")));
  }
}

TEST(P35Test, WhereNoSnapshotIsTakenItBlocksNobody) {
  PlanRequest own = UpgradeRequest();
  own.own_backup = OwnBackup{"restic", "restored last week", "alice"};
  ExpectPasses(RunOne("P35", WithSearchOnly(), HealthySpec(), own), "none is taken");
  PlanRequest restart;
  restart.cluster = "search-prod";
  restart.kind = Kind::kRestart;
  ExpectPasses(RunOne("P35", WithSearchOnly(), HealthySpec(), restart), "none is taken");
  ExpectPasses(RunOne("P17", WithSearchOnly(), HealthySpec(), restart),
               "index logs is search-only and cannot be included in one");
  const auto plan = MakePlan(PlanId("p"), restart, HealthySpec(), WithSearchOnly(), {});
  ASSERT_TRUE(plan.ok());
  EXPECT_EQ(plan->backup, Backup::kNone);
  EXPECT_EQ(plan->snapshot, "");
  EXPECT_TRUE(plan->Startable());
}

}  // namespace
}  // namespace drover::rollout
