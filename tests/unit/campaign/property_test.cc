// Campaigns of up to 200 clusters, played with everything that can happen, and judged.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/campaign/campaign_world.h"

namespace drover::campaign {
namespace {

using ::testing::IsEmpty;

constexpr int kSeeds = 300;

CampaignWorld Draw(uint64_t seed, int most) {
  Random random(seed);
  const std::vector<FakeCluster> clusters = DrawClusters(1 + random.Below(most), random);
  return {DrawCampaign(clusters, random), clusters, seed};
}

TEST(CampaignPropertyTest, KeepsItsLimitsAndEnds) {
  int most = 0;
  for (uint64_t seed = 1; seed <= kSeeds; seed += DROVER_SAMPLE_STEP) {
    CampaignWorld world = Draw(seed, 200);
    world.Play();
    ASSERT_THAT(world.wrongs(), IsEmpty()) << "seed " << seed;
    most = std::max(most, world.most_at_once());
  }
  EXPECT_GT(most, 5) << "the limits were never reached: this test proves little";
}

TEST(CampaignPropertyTest, SurvivesCrashes) {
  for (uint64_t seed = 1; seed <= kSeeds; seed += DROVER_SAMPLE_STEP) {
    CampaignWorld world = Draw(seed, 200);
    world.crashes = 1 + static_cast<int>(seed % 20);
    world.Play();
    ASSERT_THAT(world.wrongs(), IsEmpty()) << "seed " << seed;
  }
}

// The controller dies after each commit once, with its actions done and not.
TEST(CampaignPropertyTest, SurvivesACrashAtEachMoment) {
  for (uint64_t seed = 1; seed <= 4; ++seed) {
    int commits = 1;
    for (int at = 0; at <= commits; ++at) {
      for (const bool acts : {false, true}) {
        CampaignWorld world = Draw(seed, 12);
        world.crash_at = at;
        world.acts_before_crash = acts;
        world.Play();
        ASSERT_THAT(world.wrongs(), IsEmpty())
            << "seed " << seed << ", crash at " << at << (acts ? " after" : " before") << " acting";
        if (at == 0) commits = world.commits();
      }
    }
  }
}

TEST(CampaignPropertyTest, EndsAfterAPauseAndAfterAnAbort) {
  for (uint64_t seed = 1; seed <= kSeeds; seed += DROVER_SAMPLE_STEP) {
    for (const Request request : {Request::kPause, Request::kAbort}) {
      CampaignWorld world = Draw(seed, 60);
      world.crashes = static_cast<int>(seed % 10);
      world.in_the_middle = [request, seed] {
        return Asked{request, "bob", "", "", false, seed % 3 == 0};
      };
      world.Play();
      ASSERT_THAT(world.wrongs(), IsEmpty())
          << "seed " << seed << (request == Request::kPause ? " pause" : " abort");
    }
  }
}

}  // namespace
}  // namespace drover::campaign
