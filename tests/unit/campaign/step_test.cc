// What a campaign does, one rule at a time.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <utility>

#include "tests/unit/campaign/campaign_test.h"

namespace drover::campaign {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

TEST_F(CampaignTest, OneWaveAfterTheOther) {
  Begin({0, 1, 1});
  Start();
  EXPECT_EQ(Plans(), "a");
  Roll(0);
  EXPECT_EQ(Plans(), "bc");
  Roll(1);
  EXPECT_EQ(c_.phase, Phase::kWave);
  Roll(2);
  EXPECT_EQ(c_.phase, Phase::kDone);
}

TEST_F(CampaignTest, HopsAreOneClusterAfterAll) {
  Begin({0});
  Start();
  Plan(0, {});
  See(0, State::kSucceeded, true, false);
  EXPECT_EQ(Plans(), "a");
  EXPECT_EQ(c_.clusters[0].hops, 1);
  Plan(0, {});
  See(0, State::kSucceeded);
  // The second hop ends at the version of the first: the stand-in says so, and the last one counts.
  EXPECT_EQ(c_.phase, Phase::kDone);
  EXPECT_EQ(Count(c_, Standing::kDone), 1);
}

// argo-cd#29410: a rollout that succeeded at a version that was there before is no step forward.
TEST_F(CampaignTest, AHopThatChangesNothingIsAFailure) {
  Begin({0});
  Start();
  Plan(0, {});
  See(0, State::kSucceeded, true, false);
  Plan(0, {});
  See(0, State::kSucceeded, true, false);
  EXPECT_EQ(At(0), Standing::kFailed);
}

TEST_F(CampaignTest, ANoticeIsOnlyAReasonToRead) {
  Begin({0});
  Start();
  Plan(0, {});
  Give(RolloutNoticed{"a0"});
  ASSERT_EQ(actions_.size(), 1U);
  EXPECT_TRUE(std::holds_alternative<ReadRollout>(actions_[0]));
  EXPECT_EQ(At(0), Standing::kStarting);
}

TEST_F(CampaignTest, AFailureStopsTheLine) {
  Begin({0, 0, 0, 0});
  c_.limits.clusters = 3;
  Start();
  for (const size_t i : {0U, 1U, 2U}) Plan(i, {});
  See(0, State::kRuns, true);
  See(1, State::kRuns, false);
  See(2, State::kRuns, true);
  See(0, State::kBroken);
  EXPECT_EQ(c_.phase, Phase::kStopped);
  EXPECT_EQ(c_.reason, "1 failed, which exceeds --max-failed 0");
  // b has stopped no member, c has: only b waits.
  See(2, State::kRuns, true);
  EXPECT_THAT(Asks(), IsEmpty());
  See(1, State::kRuns, false);
  EXPECT_THAT(Asks(), ElementsAre(std::pair("b0", rollout::Request::kPause)));
  See(2, State::kSucceeded);
  EXPECT_THAT(Plans(), IsEmpty());
  See(1, State::kPaused, false);
  EXPECT_EQ(c_.clusters[1].pause, Pause::kHeld);

  Give(Asked{Request::kResume, "alice"});
  EXPECT_EQ(c_.phase, Phase::kWave);
  EXPECT_EQ(Plans(), "d");
  See(1, State::kPaused, false);
  EXPECT_THAT(Asks(), ElementsAre(std::pair("b0", rollout::Request::kResume)));
}

TEST_F(CampaignTest, AFailedRolloutThatPutsItsSettingsBackIsStillAFailure) {
  Begin({0, 0});
  c_.limits.failed = {1, false};
  Start();
  Plan(0, {});
  See(0, State::kBroken);
  RolloutView view;
  view.sequence = ++sequence_;
  view.touched = view.settles = true;
  Give(RolloutSeen{c_.clusters[0].plan, view});
  EXPECT_EQ(At(0), Standing::kFailed);
  See(0, State::kBroken);
  EXPECT_EQ(At(0), Standing::kFailed);
}

TEST_F(CampaignTest, WhoDoesNotAnswerIsTriedAgainAtTheEndOfItsWaveAndOfTheCampaign) {
  Begin({0, 0, 1});
  c_.limits.unreachable = {100, true};
  Start();
  PlanView away;
  away.verdict = PlanView::Verdict::kUnreachable;
  Plan(0, away);
  Roll(1);
  EXPECT_EQ(Plans(), "a");
  Plan(0, away);
  EXPECT_EQ(Plans(), "c");
  Roll(2);
  EXPECT_EQ(Plans(), "a");
  Roll(0);
  EXPECT_EQ(c_.phase, Phase::kDone);
  EXPECT_EQ(Count(c_, Standing::kDone), 3);
}

TEST_F(CampaignTest, AWaveThatProvesNothingStopsTheLine) {
  Begin({0, 1});
  Start();
  PlanView blocked;
  blocked.verdict = PlanView::Verdict::kBlocked;
  Plan(0, blocked);
  EXPECT_EQ(c_.phase, Phase::kStopped);
  EXPECT_THAT(c_.reason, HasSubstr("the change is untested"));
  Give(Asked{Request::kResume, "alice"});
  EXPECT_EQ(Plans(), "b");
}

TEST_F(CampaignTest, ASoakLooksAtWhatTheWaveChanged) {
  Begin({0, 1});
  c_.waves[0].soak = Millis(3'600'000);
  Start();
  Roll(0);
  EXPECT_EQ(c_.phase, Phase::kSoaking);
  for (int minute = 1; minute <= 3; ++minute) {
    EXPECT_EQ(c_.phase, Phase::kSoaking);
    Sample("it is red");
  }
  EXPECT_EQ(c_.phase, Phase::kStopped);
  EXPECT_EQ(c_.clusters[0].reason, "during the soak: it is red");
}

TEST_F(CampaignTest, TheLineStopsWhereTheCheckKeepsSayingNo) {
  Begin({0, 1});
  c_.waves[0].soak = Millis(3'600'000);
  c_.check = "https://127.0.0.1/go?wave={wave}";
  Start();
  Roll(0);
  EXPECT_EQ(std::get<AskCheck>(actions_.at(0)).url, "https://127.0.0.1/go?wave=1");
  for (const char* answer : {"503", "503", "", "503", "503", "503"}) {
    EXPECT_EQ(c_.phase, Phase::kSoaking);
    Sample("", answer);
  }
  EXPECT_EQ(c_.phase, Phase::kStopped);
  EXPECT_EQ(c_.reason, "the check failed three times in a row: 503");
  Give(Asked{Request::kResume, "alice"});
  EXPECT_EQ(c_.phase, Phase::kSoaking) << "it is asked anew for the rest of the soak";
}

// One cluster on its way over several versions.
TEST_F(CampaignTest, ThatOfOneClusterGoesOnWithItsRollout) {
  Begin({0});
  c_.wanted.cluster = "a";
  Start();
  Plan(0, {});
  See(0, State::kRuns);
  See(0, State::kBroken);
  EXPECT_EQ(c_.phase, Phase::kStopped);
  See(0, State::kRuns);  // somebody had the rollout go on
  EXPECT_EQ(c_.phase, Phase::kWave);
  See(0, State::kSucceeded, true, false);
  EXPECT_EQ(Plans(), "a") << "the next hop";
  Plan(0, {});
  See(0, State::kRuns);
  See(0, State::kAborted);
  EXPECT_EQ(c_.phase, Phase::kDone) << "nothing is left to keep back";
  EXPECT_EQ(c_.clusters[0].standing, Standing::kFailed);
}

TEST_F(CampaignTest, ASoakEnds) {
  Begin({0, 1});
  c_.waves[0].soak = Millis(3'600'000);
  Start();
  Roll(0);
  for (int minute = 0; minute <= 60; ++minute) Sample();
  EXPECT_EQ(Plans(), "b");
}

TEST_F(CampaignTest, AWaveAsks) {
  Begin({0, 1});
  c_.waves[1].ask = true;
  Start();
  Roll(0);
  EXPECT_EQ(c_.phase, Phase::kAsking);
  EXPECT_EQ(CanAsk(c_, {Request::kResume, "alice"}).code(), StatusCode::kFailedPrecondition);
  Give(Asked{Request::kApprove, "alice"});
  EXPECT_EQ(Plans(), "b");
}

TEST_F(CampaignTest, ThePlanThatNeedsMoreAsksAlone) {
  Begin({0, 0});
  c_.limits.clusters = 1;
  Start();
  PlanView plan;
  plan.needs_downtime = true;
  Plan(0, plan);
  EXPECT_EQ(At(0), Standing::kAsking);
  EXPECT_EQ(Plans(), "b");
  Roll(1);
  EXPECT_EQ(c_.phase, Phase::kAsking);
  Give(Asked{Request::kApprove, "alice"});
  const auto* again = std::get_if<PlanCluster>(&actions_.at(0));
  ASSERT_NE(again, nullptr);
  EXPECT_TRUE(again->request.accept_downtime);
  Plan(0, plan);
  EXPECT_EQ(At(0), Standing::kStarting);
}

TEST_F(CampaignTest, AClosedWindowLetsOthersGoFirst) {
  Begin({0, 0});
  c_.limits.clusters = 1;
  Start();
  EXPECT_EQ(Plans(), "a");
  PlanView closed;
  closed.opens_at = now_ + Millis(3 * 3'600'000);
  closed.reason = "its maintenance window opens Sat 22:00";
  Plan(0, closed);
  EXPECT_EQ(At(0), Standing::kBusy);
  EXPECT_EQ(c_.clusters[0].reason, closed.reason);
  EXPECT_EQ(Plans(), "b");
  Roll(1);
  EXPECT_EQ(Plans(), "") << "it waits for its window, not for a minute";
  EXPECT_EQ(c_.wake, closed.opens_at);
  EXPECT_EQ(c_.phase, Phase::kWave);
  now_ = *closed.opens_at;
  Give(Tick{});
  EXPECT_EQ(Plans(), "a");
  Roll(0);
  EXPECT_EQ(c_.phase, Phase::kDone);
}

TEST_F(CampaignTest, MoreThatDoNotAnswerThanMayStopTheLine) {
  Begin({0, 0, 0});
  c_.limits.unreachable = {1, false};
  c_.limits.clusters = 1;
  Start();
  PlanView away;
  away.verdict = PlanView::Verdict::kUnreachable;
  Plan(0, away);
  EXPECT_EQ(Plans(), "b");
  Plan(1, away);
  EXPECT_EQ(c_.phase, Phase::kStopped);
  EXPECT_EQ(c_.reason, "2 unreachable, which exceeds --max-unreachable 1");
  EXPECT_THAT(Plans(), IsEmpty());
}

TEST_F(CampaignTest, TwoOfAPairAreNeverWorkedOnTogether) {
  Begin({0, 0});
  c_.clusters[0].apart = c_.clusters[1].apart = {"pair=x"};
  c_.limits.failed = {1, false};
  Start();
  EXPECT_EQ(Plans(), "a");
  Plan(0, {});
  See(0, State::kBroken);
  EXPECT_EQ(At(1), Standing::kBlocked);
  EXPECT_EQ(c_.clusters[1].reason, "its partner a (pair=x) has failed");
}

// It waits for a person: who waits for it would do so without a word.
TEST_F(CampaignTest, APartnerThatPausedUntouchedKeepsTheOtherBackByName) {
  Begin({0, 0});
  c_.clusters[0].apart = c_.clusters[1].apart = {"pair=x"};
  c_.limits.failed = {1, false};
  Start();
  Plan(0, {});
  See(0, State::kBroken, false);
  EXPECT_EQ(At(1), Standing::kBlocked);
  EXPECT_EQ(c_.phase, Phase::kDone);
}

TEST_F(CampaignTest, AWaveAwaitsWhatIsTriedAgainOfTheOneBefore) {
  Begin({0, 0, 1, 1});
  c_.limits.clusters = 3;
  c_.limits.failed = {1, false};
  Start();
  Plan(0, {});
  See(0, State::kBroken);
  Roll(1);
  EXPECT_EQ(Plans(), "cd");
  Roll(2);
  Plan(3, {});
  See(3, State::kFailed);
  EXPECT_EQ(c_.phase, Phase::kStopped);
  Give(Asked{Request::kResume, "alice", "", "", true});
  // a goes on where it was; d waits for it.
  EXPECT_THAT(Asks(), ElementsAre(std::pair("a0", rollout::Request::kResume)));
  EXPECT_THAT(Plans(), IsEmpty());
  See(0, State::kRuns);
  See(0, State::kSucceeded);
  EXPECT_EQ(Plans(), "d");
}

TEST_F(CampaignTest, SoDoesAClusterThatWasBeingPlannedByThen) {
  Begin({0, 0, 1});
  c_.limits.failed = {1, false};
  Start();
  Plan(0, {});
  See(0, State::kFailed);
  Roll(1);
  EXPECT_EQ(Plans(), "c");
  Give(Asked{Request::kResume, "alice", "", "", true});
  EXPECT_EQ(Plans(), "a");
  Plan(2, {});
  EXPECT_EQ(At(2), Standing::kWaiting);
  Roll(0);
  EXPECT_EQ(Plans(), "c");
}

TEST_F(CampaignTest, AnEndSaysHowToGoOn) {
  Begin({0});
  Start();
  Roll(0);
  const Status status = CanAsk(c_, {Request::kResume, "alice", "", "", true});
  EXPECT_THAT(Message(status), HasSubstr("start a new campaign"));
}

TEST(AmountTest, SharesAreRoundedUp) {
  EXPECT_EQ((Amount{5, true}.Of(30)), 2);
  EXPECT_EQ((Amount{5, true}.Of(1)), 1);
  EXPECT_EQ((Amount{0, true}.Of(30)), 0);
  EXPECT_EQ((Amount{3, false}.Of(1)), 3);
}

}  // namespace
}  // namespace drover::campaign
