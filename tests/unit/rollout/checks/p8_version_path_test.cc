#include <gmock/gmock.h>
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

TEST(P8Test, NoRefusalOffersFilesThatCannotBeRolledOut) {
  const auto remedies = [](const std::string& tag, bool changes_security) {
    World world = HealthyWorld();
    for (const char* host : {"h1", "h2", "h3"}) {
      ServiceView& service = testing::Project(world, host).services[0];
      service.image = WithTag(testing::kImage, tag);
      service.differences = {{DifferenceKind::kImage, service.image, "old", "new"}};
      if (changes_security)
        service.differences.push_back(
            {DifferenceKind::kVariable, "DISABLE_SECURITY_PLUGIN", "", "set"});
    }
    PlanRequest restart, from_files = UpgradeRequest();
    restart.kind = Kind::kRestart;
    from_files.from_files = true;
    from_files.to_version = tag;
    return std::vector{RunOne("P23", world, HealthySpec(), restart).remedy,
                       RunOne("P31", world, HealthySpec(), restart).remedy,
                       RunOne("P8", world, HealthySpec(), from_files).remedy};
  };
  using ::testing::HasSubstr;
  const std::string back = "back to " + WithTag(testing::kImage, testing::kOld);
  const std::string restart = "; apply the change of security: drover restart search-prod";
  EXPECT_THAT(
      remedies("3.5.0", true),
      ::testing::Each(HasSubstr(back + restart + "; then: drover upgrade search-prod --to 3.5.0")));
  for (const size_t check : {0U, 1U}) {
    EXPECT_THAT(remedies("2.19.4", true)[check], HasSubstr(back + restart));
    EXPECT_THAT(remedies("3.5.0", false)[check],
                HasSubstr(back + "; then: drover upgrade search-prod --to 3.5.0"));
    EXPECT_THAT(remedies("2.19.4", false)[check],
                HasSubstr("drover upgrade search-prod --from-files"));
  }
}

}  // namespace
}  // namespace drover::rollout
