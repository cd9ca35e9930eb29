#include <gtest/gtest.h>

#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout {
namespace {

using testing::ExpectBlocks;
using testing::HealthySpec;
using testing::HealthyWorld;
using testing::RunOne;
using testing::UpgradeRequest;

TEST(P8Test, RefusesWhatTheTableRefuses) {
  PlanRequest request = UpgradeRequest();
  for (const char* to : {"2.17.1", "2.17.0", "4.0.0", "3.8.0"}) {
    request.to_version = to;
    ExpectBlocks(RunOne("P8", HealthyWorld(), HealthySpec(), request), "");
  }
}

TEST(P8Test, AReleaseNewerThanTheTablesIsAWarning) {
  PlanRequest request = UpgradeRequest();
  request.to_version = "3.99.0";
  testing::ExpectWarns(RunOne("P8", testing::OldMajorWorld(), HealthySpec(), request),
                       "3.99.0 is newer than " + kNewestKnownRelease.ToString());
}

TEST(P8Test, AFullClusterRestartPromisesNoPause) {
  PlanRequest request = UpgradeRequest();
  request.to_version = "3.8.0";
  const auto promises_pause = [&request] {
    const Plan plan = *MakePlan(PlanId("1"), request, HealthySpec(), testing::OldMajorWorld(), {});
    return plan.hops.back().needs.back().text.find("pauses") != std::string::npos;
  };
  EXPECT_TRUE(promises_pause());
  request.strategy = Strategy::kFull;
  EXPECT_FALSE(promises_pause());
}

}  // namespace
}  // namespace drover::rollout
