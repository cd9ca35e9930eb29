// Clusters that others replicate from: no follower may run an older version than its leader (P22).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/campaign/campaign_test.h"

namespace drover::campaign {
namespace {

using ::testing::HasSubstr;

class FollowersTest : public CampaignTest {
 protected:
  static PlanView Followed() {
    PlanView plan;
    plan.followed = true;
    return plan;
  }
};

TEST_F(FollowersTest, WhoIsFollowedGoesLastInItsWave) {
  Begin({0, 0, 0, 1});
  c_.limits.clusters = 1;
  Start();
  EXPECT_EQ(Plans(), "a");
  Plan(0, Followed());
  EXPECT_EQ(At(0), Standing::kWaiting);
  EXPECT_THAT(c_.clusters[0].reason, HasSubstr("replication leader"));
  EXPECT_EQ(Plans(), "b") << "its place is another's";
  Roll(1);
  EXPECT_EQ(Plans(), "c");
  Roll(2);
  EXPECT_EQ(Plans(), "a") << "before the next wave";
  Plan(0, Followed());
  EXPECT_EQ(At(0), Standing::kStarting);
}

TEST_F(FollowersTest, OfTwoThatAreFollowedNoneWaitsForTheOther) {
  Begin({0, 0});
  Start();
  Plan(0, Followed());
  EXPECT_EQ(At(0), Standing::kWaiting) << "b may follow it";
  Plan(1, Followed());
  EXPECT_EQ(At(1), Standing::kStarting);
  EXPECT_EQ(Plans(), "a");
  Plan(0, Followed());
  EXPECT_EQ(At(0), Standing::kStarting);
}

// Else the campaign would seem to go on by itself.
TEST_F(FollowersTest, ItWaitsForAPersonWhereItsFollowersDo) {
  Begin({0, 0});
  Start();
  Plan(0, Followed());
  PlanView asks;
  asks.needs_downtime = true;
  Plan(1, asks);
  EXPECT_EQ(c_.phase, Phase::kAsking);
  EXPECT_THAT(c_.reason, HasSubstr("b needs an approval"));
  Give(Asked{Request::kApprove, "alice"});
  EXPECT_EQ(Plans(), "b");
}

TEST_F(FollowersTest, OneOfALaterWaveIsAWarning) {
  Begin({0, 1});
  Start();
  Plan(0, Followed());
  EXPECT_EQ(At(0), Standing::kStarting);
  EXPECT_THAT(Said(),
              HasSubstr("a is or may be a replication leader (P22): followers in later waves"));
  Roll(0);
  Plan(1, Followed());
  EXPECT_THAT(Said(), ::testing::Not(HasSubstr("P22"))) << "no wave comes after it";
}

}  // namespace
}  // namespace drover::campaign
