// What a wave takes from those before it: their present health, and their release.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/campaign/campaign_test.h"

namespace drover::campaign {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Pair;

class EarlierWavesTest : public CampaignTest {
 protected:
  EarlierWavesTest() { earlier_waves_answer_ = false; }

  void RollTo(size_t i, const std::string& series, const std::string& release) {
    Plan(i, {.lookup = {.series = series, .release = release}});
    See(i, State::kSucceeded);
  }
  [[nodiscard]] const auto& Releases() const {
    return std::get<PlanCluster>(actions_.back()).request.earlier_releases;
  }
};

TEST_F(EarlierWavesTest, ACanaryThatTurnsRedBeforeTheApprovalStopsTheCampaign) {
  Begin({0, 1});
  c_.waves[1].ask = true;
  c_.limits.failed = {1};
  Start();
  Roll(0);
  Give(Asked{Request::kApprove, "alice"});
  Sample("red");
  EXPECT_EQ(c_.reason, "waiting for a of an earlier wave: red");
  Sample("red");
  Sample("red");
  EXPECT_EQ(c_.phase, Phase::kStopped);
  EXPECT_THAT(Said(), HasSubstr("a failed: after its wave: red"));
  EXPECT_EQ(At(1), Standing::kWaiting);
  Give(Asked{Request::kResume, "alice"});
  EXPECT_EQ(Plans(), "b");
}

TEST_F(EarlierWavesTest, AWaveWaitsForEveryEarlierOne) {
  Begin({0, 1, 2});
  Start();
  Roll(0);
  Sample();
  Roll(1);
  Give(ClusterSeen{1, c_.sample, ""});
  Sample("red");
  EXPECT_EQ(At(2), Standing::kWaiting);
  Sample();
  EXPECT_EQ(At(2), Standing::kWaiting);
  Give(ClusterSeen{1, c_.sample, ""});
  EXPECT_EQ(Plans(), "c");
  EXPECT_EQ(c_.reason, "");
}

TEST_F(EarlierWavesTest, TheyAreCheckedAgainWhenAMaintenanceWindowOpens) {
  Begin({0, 1});
  Start();
  Roll(0);
  Sample();
  Plan(1, {.opens_at = now_ + std::chrono::hours(48)});
  Sample("red");
  EXPECT_EQ(At(1), Standing::kBusy);
  Sample();
  EXPECT_EQ(Plans(), "b");
}

TEST_F(EarlierWavesTest, TheirReleaseLimitsLaterWavesForEachSeries) {
  earlier_waves_answer_ = true;
  Begin({0, 0, 0, 1});
  Start();
  EXPECT_THAT(Releases(), IsEmpty());
  RollTo(0, "2.19", "2.19.4");
  RollTo(1, "3.2", "3.2.1");
  Plan(2,
       {.verdict = PlanView::Verdict::kThere, .lookup = {.series = "2.19", .release = "2.19.5"}});
  EXPECT_THAT(Releases(), ElementsAre(Pair("2.19", "2.19.4"), Pair("3.2", "3.2.1")));
}

}  // namespace
}  // namespace drover::campaign
