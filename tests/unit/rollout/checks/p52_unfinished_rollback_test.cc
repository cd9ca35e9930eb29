#include <gmock/gmock.h>

#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;

TEST(P52Test, AnEmptiedClusterIsNotUpgradedNorCalledUpToDate) {
  World world = testing::HealthyWorld();
  testing::ExpectPasses(testing::RunOne("P52", world), "no rollback");
  world.unfinished_restore = {.rollback = "b0b0b0b0", .upgrade = "7f3c9a1e", .has_ended = true};
  const CheckResult result = testing::RunOne("P52", world);
  testing::ExpectBlocks(result, "the cluster is empty: the snapshot is not restored");
  EXPECT_THAT(result.remedy, AllOf(HasSubstr("drover rollback search-prod"),
                                   HasSubstr("drover rollout revert b0b0b0b0"),
                                   HasSubstr("drover dismiss rollout b0b0b0b0 stack")));
  EXPECT_FALSE(MakeEmptyPlan(PlanId("1"), testing::UpgradeRequest(), testing::HealthySpec(), world)
                   .Startable());
}

}  // namespace
}  // namespace drover::rollout
