// What operators ask of a campaign: to resume, to skip, to abort.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <utility>

#include "tests/unit/campaign/campaign_test.h"

namespace drover::campaign {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

TEST_F(CampaignTest, AResumedRolloutIsNoFailureAnyMore) {
  Begin({0, 0});
  c_.limits.failed = {1, false};
  Start();
  Plan(0, {});
  See(0, State::kBroken);
  EXPECT_EQ(At(0), Standing::kFailed);
  See(0, State::kRuns);
  EXPECT_EQ(At(0), Standing::kRolling);
  See(0, State::kSucceeded);
  EXPECT_EQ(At(0), Standing::kDone);
}

TEST_F(CampaignTest, ARetryLooksAtWindowsOnceMore) {
  Begin({0});
  Start();
  PlanView closed;
  closed.opens_at = now_ + Millis(3 * 3'600'000);
  Plan(0, closed);
  Asked again{Request::kResume, "alice"};
  again.retry = true;
  Give(again);
  EXPECT_EQ(Plans(), "a");
}

TEST_F(CampaignTest, AnAbortDoesNotWaitForWhatSomebodyHasPausedHalfWay) {
  Begin({0});
  Start();
  Plan(0, {});
  See(0, State::kRuns, true);
  See(0, State::kPaused, true);
  EXPECT_EQ(At(0), Standing::kRolling);
  Give(Asked{Request::kAbort, "alice"});
  EXPECT_THAT(Asks(), IsEmpty());
  ASSERT_EQ(actions_.size(), 1U);
  EXPECT_TRUE(std::holds_alternative<ReadRollout>(actions_[0]));
  See(0, State::kPaused, true);
  EXPECT_EQ(c_.phase, Phase::kAborted);
  EXPECT_EQ(c_.clusters[0].reason,
            "the campaign was aborted, and its rollout stays paused partway");
}

TEST_F(CampaignTest, AnAbortEndsWhatHasStoppedNoMember) {
  Begin({0, 0, 0});
  c_.limits.clusters = 2;
  Start();
  Plan(0, {});
  Plan(1, {});
  See(0, State::kRuns, true);
  See(1, State::kRuns, false);
  Give(Asked{Request::kAbort, "alice"});
  See(1, State::kRuns, false);
  EXPECT_THAT(Asks(), ElementsAre(std::pair("b0", rollout::Request::kAbort)));
  See(1, State::kAborted, false);
  EXPECT_EQ(c_.phase, Phase::kAborting);
  See(0, State::kSucceeded);
  EXPECT_EQ(c_.phase, Phase::kAborted);
  EXPECT_EQ(At(0), Standing::kDone);
  EXPECT_EQ(At(1), Standing::kLeft);
  EXPECT_EQ(At(2), Standing::kLeft);
}

// The controller's disk was full, say.
TEST_F(CampaignTest, WhatARolloutDidNotHearIsOrderedAgainAsItIsRightByThen) {
  using Request = rollout::Request;
  Begin({0});
  Start();
  Plan(0, {});
  Give(Unanswered{"a0"});
  ASSERT_EQ(actions_.size(), 1U);
  EXPECT_TRUE(std::holds_alternative<StartRollout>(actions_[0]));
  See(0, State::kRuns, false);
  Give(Asked{campaign::Request::kPause, "alice"});
  for (const Request expected : {Request::kPause, Request::kAbort}) {
    if (expected == Request::kAbort) Give(Asked{campaign::Request::kAbort, "alice"});
    Show(0, {});
    ASSERT_THAT(Asks(), ElementsAre(std::pair("a0", expected)));
    Give(Unanswered{"a0", true});
    EXPECT_TRUE(std::holds_alternative<ReadRollout>(actions_.at(0)));
    Show(0, {}, false);
    EXPECT_THAT(Asks(), ElementsAre(std::pair("a0", expected)));
  }
  See(0, State::kAborted, false);
  EXPECT_EQ(c_.phase, Phase::kAborted);
}

TEST_F(CampaignTest, ASkippedClusterCountsForNothing) {
  Begin({0, 0});
  c_.limits.clusters = 1;
  Start();
  Plan(0, {});
  See(0, State::kBroken);
  EXPECT_EQ(CanAsk(c_, {Request::kResume, "alice", "", "z"}).code(), StatusCode::kInvalidArgument);
  Give(Asked{Request::kResume, "alice", "", "a"});
  EXPECT_EQ(At(0), Standing::kLeft);
  Roll(1);
  EXPECT_EQ(c_.phase, Phase::kDone);
}

TEST_F(CampaignTest, ASkippedPartnerCountsOnlyWhileItsRolloutIsOpen) {
  Begin({0, 0});
  c_.clusters[0].apart = c_.clusters[1].apart = {"pair=x"};
  Start();
  Plan(0, {});
  See(0, State::kBroken);
  EXPECT_EQ(c_.phase, Phase::kStopped);
  Give(Asked{Request::kResume, "alice", "", "a"});
  EXPECT_EQ(Plans(), "b");
  EXPECT_THAT(std::get<PlanCluster>(actions_.at(0)).partners, ElementsAre("a"));
}

}  // namespace
}  // namespace drover::campaign
