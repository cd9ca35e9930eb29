#include <gtest/gtest.h>

#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout {
namespace {

using testing::ExpectBlocks;
using testing::HealthyWorld;
using testing::RunOne;

TEST(P29Test, ASecondRolloutOfTheCluster) {
  World world = HealthyWorld();
  world.other_rollout = "1b2c3d4e";
  ExpectBlocks(RunOne("P29", world), "rollout 1b2c3d4e of search-prod is paused");
  world.other_works = true;
  const CheckResult result = RunOne("P29", world);
  ExpectBlocks(result, "rollout 1b2c3d4e of search-prod is still active");
  EXPECT_NE(result.remedy.find("drover rollout watch 1b2c3d4e"), std::string::npos);
}

// It has frozen the allocation itself, and whoever thawed it now would have shards copied around.
TEST(P29Test, NobodyIsToldToUndoWhatItDoes) {
  World world = HealthyWorld();
  world.cluster.persistent_settings["cluster.routing.allocation.enable"] = "primaries";
  world.other_rollout = "1b2c3d4e";
  EXPECT_NE(RunOne("P6", world).remedy.find("PUT _cluster/settings"), std::string::npos);
  world.other_works = true;
  const CheckResult result = RunOne("P6", world);
  testing::ExpectNotChecked(result, "rollout 1b2c3d4e is changing the cluster");
  EXPECT_EQ(result.remedy, "");
}

}  // namespace
}  // namespace drover::rollout
