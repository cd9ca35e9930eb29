// Soaks, canaries, approvals and holds pass only on evidence or on the right request.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/campaign/campaign_test.h"

namespace drover::campaign {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;

class CampaignGatesTest : public CampaignTest {
 protected:
  void StartSoak(int minutes) {
    Begin({0, 1});
    c_.waves[0].soak = Millis(minutes * 60'000);
    Start();
    Roll(0);
  }
  void StartRollout(const RolloutView& view) {
    Begin({0});
    Start();
    Plan(0, {});
    Show(0, view);
  }
  const rollout::Asked& Sent() const { return std::get<AskRollout>(actions_.at(0)).asked; }
};

TEST_F(CampaignGatesTest, AShortSoakFailsOnARedCanary) {
  StartSoak(1);
  Sample();
  Sample("red");
  EXPECT_THAT(Said(), HasSubstr("the latest sample failed: a: red"));
  Sample("red");
  EXPECT_EQ(c_.phase, Phase::kSoaking);
  Sample("red");
  EXPECT_EQ(c_.phase, Phase::kStopped);
  EXPECT_FALSE(c_.waves[0].soak_passed);
}

TEST_F(CampaignGatesTest, ASoakWaitsForAPassingCheck) {
  c_.check = "http://127.0.0.1/go";
  StartSoak(1);
  Sample("", "500");
  Sample("", "500");
  EXPECT_EQ(c_.phase, Phase::kSoaking);
  Sample();
  EXPECT_EQ(Plans(), "b");
}

TEST_F(CampaignGatesTest, DowntimePausesAndClockJumpsAreNotSoakTime) {
  StartSoak(10);
  Sample();
  Sample();
  now_ += Millis(3'600'000);
  Give(Recovered{});
  Sample();
  Give(Asked{Request::kPause, "bob"});
  now_ += Millis(3'600'000);
  Give(Asked{Request::kResume, "bob"});
  Give(ClusterSeen{0, c_.sample - 1, ""});
  EXPECT_EQ(c_.unanswered, 1) << "an answer from before the pause is ignored";
  Sample();
  EXPECT_EQ(c_.waves[0].soaked, Millis(60'000));
  now_ += Millis(3'600'000);
  Give(Tick{});
  Sample();
  EXPECT_EQ(c_.waves[0].soaked, Millis(150'000));
}

TEST_F(CampaignGatesTest, ARetriedCanarySoaksAgainAndCanFailAgain) {
  StartSoak(2);
  for (int i = 0; i < 3; ++i) Sample("red");
  Give(Asked{.request = Request::kResume, .by = "bob", .retry = true});
  Plan(0, {PlanView::Verdict::kThere});
  EXPECT_EQ(c_.waves[0].soaked, Millis(0));
  for (int i = 0; i < 3; ++i) Sample("red");
  EXPECT_THAT(c_.reason, HasSubstr("--max-failed"));
  Give(Asked{.request = Request::kResume, .by = "bob", .skip = "a"});
  EXPECT_THAT(c_.reason, HasSubstr("untested"));
  Give(Asked{.request = Request::kResume, .by = "bob", .retry = true});
  EXPECT_EQ(c_.phase, Phase::kStopped) << "nothing was retried";
}

TEST_F(CampaignGatesTest, ACanaryThatFailsAgainAfterAManualRetryStopsItAgain) {
  Begin({0, 1});
  c_.limits.failed.number = 1;
  Start();
  Plan(0, {});
  See(0, State::kBroken);
  ASSERT_THAT(c_.reason, HasSubstr("untested"));
  See(0, State::kRuns);
  Give(Asked{Request::kResume, "operator"});
  See(0, State::kBroken);
  EXPECT_EQ(c_.phase, Phase::kStopped);
}

TEST_F(CampaignGatesTest, ACanaryThatDiedInItsSoakStaysFailedAfterARetry) {
  StartSoak(2);
  for (int i = 0; i < 3; ++i) Sample("no answer");
  for (const auto verdict : {PlanView::Verdict::kUnreachable, PlanView::Verdict::kBlocked}) {
    Give(Asked{.request = Request::kResume, .by = "operator", .retry = true});
    Plan(0, {verdict});
    EXPECT_EQ(At(0), Standing::kFailed);
    EXPECT_THAT(c_.reason, HasSubstr("--max-failed"));
  }
}

TEST_F(CampaignGatesTest, AnUnchangedClusterIsNoCanary) {
  Begin({0, 1});
  Start();
  Plan(0, {PlanView::Verdict::kBlocked});
  Give(Asked{.request = Request::kResume, .by = "bob", .retry = true});
  Plan(0, {PlanView::Verdict::kThere});
  EXPECT_EQ(c_.phase, Phase::kStopped);
}

TEST_F(CampaignGatesTest, NoCanaryIsNeededIfNothingIsLeftToChange) {
  Begin({0, 1});
  c_.clusters[1].up_to_date = true;
  Start();
  for (const size_t i : {0U, 1U}) Plan(i, {PlanView::Verdict::kThere});
  EXPECT_EQ(c_.phase, Phase::kDone);
  EXPECT_EQ(c_.reason, "");
}

TEST_F(CampaignGatesTest, AnIncompleteCampaignSaysSo) {
  Begin({0, 0});
  Start();
  Roll(0);
  Plan(1, {PlanView::Verdict::kBlocked});
  EXPECT_THAT(Said(), HasSubstr("DONE: 1 of 2 clusters reached the target: 1 blocked"));
}

TEST_F(CampaignGatesTest, Issue34AResumeReleasesOnlyTheCampaignsHold) {
  RolloutView view{.state = State::kPaused, .pause = Pause::kRule};
  StartRollout(view);
  Give(Asked{Request::kPause, "bob"});
  Show(0, view);
  EXPECT_EQ(Sent().by, "bob");
  Give(Asked{Request::kResume, "carol"});
  view.held = true;
  Show(0, view, false);
  EXPECT_THAT(Asks(), IsEmpty()) << "the pause is still in flight";
  Show(0, view);
  EXPECT_EQ(Sent().request, rollout::Request::kResume);
  EXPECT_EQ(Sent().campaign, c_.id);
  EXPECT_EQ(Sent().by, "carol");
  EXPECT_EQ(c_.phase, Phase::kAsking);
}

TEST_F(CampaignGatesTest, APauseOfAnEarlierReleaseIsReleasedOnlyIfItWasTheCampaigns) {
  const RolloutView view{.state = State::kPaused, .operator_pause = true, .anonymous_pause = true};
  StartRollout(view);
  for (const bool held : {false, true}) {
    Give(Asked{Request::kPause, "bob"});
    c_.clusters[0].held = held;
    Show(0, view);
    EXPECT_THAT(Asks(), IsEmpty());
    Give(Asked{Request::kResume, "bob"});
    Show(0, view);
    EXPECT_EQ(Asks().size(), held ? 1U : 0U);
  }
}

TEST_F(CampaignGatesTest, ADeniedClusterIsApprovedOnlyByName) {
  StartRollout({.state = State::kPaused, .pause = Pause::kRule});
  Asked approve{Request::kApprove, "bob"};
  EXPECT_TRUE(ApprovesRollout(c_, approve, c_.clusters[0]));
  EXPECT_FALSE(CanAsk(c_, {.request = Request::kApprove, .by = "desk", .wave = 0}).ok());
  Show(0, {.state = State::kPaused, .pause = Pause::kRule, .denied_by = "CHG0043"});
  EXPECT_THAT(Said(), HasSubstr("a asking: approval denied by CHG0043"));
  EXPECT_EQ(c_.clusters[0].reason, "approval denied by CHG0043");
  EXPECT_THAT(Message(CanAsk(c_, approve)), HasSubstr("--cluster a"));
  approve.cluster = "a";
  EXPECT_TRUE(ApprovesRollout(c_, approve, c_.clusters[0]));
}

TEST_F(CampaignGatesTest, SkipAbortsAnUntouchedRolloutAndDoesNotResume) {
  const RolloutView view{.state = State::kPaused, .pause = Pause::kRule};
  StartRollout(view);
  Give(Asked{Request::kPause, "bob"});
  Give(Asked{.request = Request::kSkip, .by = "carol", .skip = "a"});
  Show(0, view);
  EXPECT_EQ(Sent().request, rollout::Request::kAbort);
  EXPECT_EQ(Sent().by, "carol");
  Show(0, {State::kAborted});
  EXPECT_EQ(At(0), Standing::kLeft);
  EXPECT_EQ(c_.phase, Phase::kPaused);
}

TEST_F(CampaignGatesTest, AnAbortHandsAPausedRolloutToTheOperator) {
  StartRollout({.touched = true});
  Give(Asked{.request = Request::kPause, .by = "bob", .now = true});
  Give(Asked{Request::kAbort, "bob"});
  RolloutView view{.state = State::kPaused, .touched = true, .held = true};
  Show(0, view);
  EXPECT_EQ(Sent().request, rollout::Request::kPause);
  EXPECT_EQ(Sent().campaign, "");
  view.operator_pause = true;
  Show(0, view);
  EXPECT_EQ(Sent().request, rollout::Request::kResume);
  EXPECT_EQ(c_.phase, Phase::kAborting);
  view.held = false;
  Show(0, view);
  EXPECT_EQ(c_.phase, Phase::kAborted);
}

TEST_F(CampaignGatesTest, ARetryDoesNotStartTheHealthyHalfOfABrokenPair) {
  Begin({0, 0});
  c_.clusters[0].apart = c_.clusters[1].apart = {"pair=x"};
  Start();
  Plan(0, {});
  See(0, State::kAborted);
  Give(Asked{.request = Request::kResume, .by = "bob", .retry = true});
  Plan(0, {PlanView::Verdict::kBlocked});
  EXPECT_EQ(c_.phase, Phase::kStopped);
  Give(Asked{Request::kResume, "operator"});
  EXPECT_EQ(At(1), Standing::kBlocked);
}

TEST_F(CampaignGatesTest, ABusyClusterIsReportedOnce) {
  Begin({0});
  Start();
  Plan(0, {PlanView::Verdict::kBusy});
  EXPECT_EQ(Said(), "a busy\n");
  now_ = c_.wake.value();
  Give(Tick{});
  EXPECT_EQ(Plans(), "a");
  EXPECT_EQ(ShownStanding(c_.clusters[0]), Standing::kBusy);
  Plan(0, {PlanView::Verdict::kBusy});
  EXPECT_EQ(Said(), "");
}

}  // namespace
}  // namespace drover::campaign
