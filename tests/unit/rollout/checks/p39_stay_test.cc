#include <gtest/gtest.h>

#include "controller/rollout/planning/versions/stay.h"
#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout {
namespace {

using testing::ExpectBlocks;
using testing::HealthySpec;
using testing::HealthyWorld;
using testing::RunOne;
using testing::UpgradeRequest;

CheckResult Ask(const std::string& stay, const std::string& to, const std::string& last = "") {
  ClusterSpec spec = HealthySpec();
  spec.stay = stay;
  PlanRequest request = UpgradeRequest();
  request.to_version = to;
  request.final_version = last;
  return RunOne("P39", HealthyWorld(), spec, request);
}

TEST(P39Test, PatchesOfTheMinorVersionAlone) {
  EXPECT_EQ(Ask("", "2.19.1").verdict, Verdict::kPass);
  EXPECT_EQ(Ask("2.19", "2.19.4").verdict, Verdict::kPass);
  for (const char* to : {"2.1.9", "2.20.0", "3.19.1"}) {
    const CheckResult result = Ask("2.19", to);
    ExpectBlocks(result, "the cluster file says stay: \"2.19\", and " + std::string(to));
    EXPECT_NE(result.remedy.find("drover cluster apply FILE"), std::string::npos);
  }
}

TEST(P39Test, AWayOfSeveralHopsIsJudgedByItsEnd) {
  EXPECT_EQ(Ask("2.19", "1.3.20", "2.19.4").verdict, Verdict::kPass);
  ExpectBlocks(Ask("2.19", "2.19.4", "3.8.0"), "3.8.0 is not a patch release of 2.19");
}

TEST(P39Test, AnUpgradeThatIsUnderWayGoesToItsEnd) {
  ClusterSpec spec = HealthySpec();
  spec.stay = "2.17";
  PlanRequest request = UpgradeRequest();
  request.adopt = true;
  EXPECT_EQ(RunOne("P39", HealthyWorld(), spec, request).verdict, Verdict::kPass);
}

TEST(StayTest, AMinorVersionHasTwoNumbers) {
  EXPECT_TRUE(IsMinorVersion("2.19"));
  for (const char* text : {"", "2", "2.", "2.019", "2.19.4", "v2.19", "2.x"}) {
    EXPECT_FALSE(IsMinorVersion(text)) << text;
  }
}

}  // namespace
}  // namespace drover::rollout
